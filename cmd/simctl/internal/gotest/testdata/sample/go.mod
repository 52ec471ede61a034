module sample

// An old version: loops share their variables, and timers are asynchronous.
go 1.18
