package launch

// ModuleDir returns the root directory of the module in which Build builds pkg.
func ModuleDir(pkg string) (string, error) {
	m, err := moduleOf(pkg, "")
	return m.dir, err
}
