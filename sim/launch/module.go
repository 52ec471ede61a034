package launch

// ModuleDir returns the root folder of the sources from which Build builds a package.
func ModuleDir(pkg string) (string, error) {
	m, err := moduleOf(pkg)
	return m.dir, err
}
