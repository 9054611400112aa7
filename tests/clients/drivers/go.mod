module driver

go 1.19

require dynakv v0.0.0

replace dynakv => ../../../clients/go
