package shrink

// Deprecated: Use [List.Defaults].
func (l *List[C]) Usual(defaults C, parts []Part[C]) { l.Defaults(defaults, parts) }
