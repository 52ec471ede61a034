// Package tested has one mutant in each function.
package tested

func Checked(n int) bool      { return n == 0 }
func CheckedInLab(n int) bool { return n == 0 }
func OnlyCalled(n int) bool   { return n == 0 }
func InBrokenTest(n int) bool { return n == 0 }
