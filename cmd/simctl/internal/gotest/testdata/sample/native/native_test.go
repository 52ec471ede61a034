package native

import "testing"

func TestC(t *testing.T) { one() }

func TestGo(t *testing.T) {}
