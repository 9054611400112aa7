module loop

go 1.19

require example.org/dynakv/clients/go v0.0.0

replace example.org/dynakv/clients/go => ../../../clients/go
