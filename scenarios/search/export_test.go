package search

// SignatureOf exports signatureOf for tests.
var SignatureOf = signatureOf
