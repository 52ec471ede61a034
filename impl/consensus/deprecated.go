package consensus

// Deprecated: Use [IsDiskFull].
func Full(err error) bool { return IsDiskFull(err) }

// Deprecated: Use [Node.CheckFreeSpace].
func (n *Node) Room() error { return n.CheckFreeSpace() }
