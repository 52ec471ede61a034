// Package isolation checks histories of interactive transactions against read committed, snapshot isolation or
// serializability. It depends neither on the agent nor on the simulator: record what each client of a database has sent and
// received as a [Txn], and call [Check].
//
// # What a history must be like
//
// The database is empty at first. All values that are written to a key differ, so that a read names the write that it saw.
// A transaction deletes only keys that it has found or written, since the deletion of a missing key need not be a write.
// The history has all transactions, also those that failed or got no response.
//
// # What a verdict means
//
// Each inference of the check holds if the database keeps its promise, so a contradiction refutes the promise. A read or a write
// that has several possible places adds no constraint. A violation is therefore certain, but a history that holds may hide one.
// The check is sharpest if transactions read a key before they write it, and if no key is deleted often.
//
// The levels allow what databases that store rows do. The creation of a key does not conflict with a row that came and went
// after the transaction's snapshot. To create a key and delete it again need not be a write. Under read committed, a deletion may
// do nothing if another transaction has changed the key first.
//
// # The method
//
// A transaction with an unknown outcome counts as committed once a committed one has read from it. The reads of all others are
// ignored, since a database may show anything to a transaction that it will abort. A scan counts as a read of each key in its
// range that the history mentions, which finds phantoms.
//
// The check orders the versions of each key, as far as reads, sessions and real time show their order. That gives the
// dependencies between transactions (Adya, Weak Consistency, 1999), and each level forbids the cycles of one graph of them.
// So there is no search for an order, and time and memory grow in proportion to the history, apart from sorting.
package isolation
