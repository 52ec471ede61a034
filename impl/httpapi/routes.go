package httpapi

// Routes returns the methods of each path of the API. A path that ends in a slash stands for the paths below it.
func Routes() map[string][]string {
	all := map[string][]string{}
	for _, e := range (&server{Config: Config{ACL: &ACL{}}}).endpoints() {
		all[e.path] = e.methods
	}
	return all
}
