// Package base has no code. The packages below it are the agent's utilities, which know nothing of its features.
//
//   - fault: errors whose kind survives RPC. Injected faults are in sim/nemesis.
//   - system: what packages os and net lack, such as durable files; accept: retries of accept.
//   - logging, metrics: the log and the metrics; revision: the commit of the build.
//   - pack, msgpack: msgpack of structs, and of basic values.
//   - memory, sizes: the size of values, and limits in bytes.
//   - limit, hclfile: bounds on the cost of untrusted input, and HCL from such input.
//   - wakeup: wakes a goroutine without waiting for it.
//
// This part may import no other part of impl.
package base
