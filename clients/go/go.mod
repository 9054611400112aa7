module example.org/dynakv/clients/go

go 1.19
