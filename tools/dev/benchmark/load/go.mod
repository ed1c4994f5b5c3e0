module example.com/load

go 1.19

require example.com/cachalot v0.0.0

replace example.com/cachalot => ../../../go
