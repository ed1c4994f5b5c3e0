module example.com/cachalot

go 1.19
