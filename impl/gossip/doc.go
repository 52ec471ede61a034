package gossip

// The comment in gossip.go describes this package.
//
// Below it are position, the network coordinates, and keyring, the keys that encrypt gossip.
//
// This part may import the parts of impl from rpc to base, in the order of ARCHITECTURE.md.
