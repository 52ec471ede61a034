package sample

var calls int

func observe() { calls++ }
