module recent

go 1.25
