module dynakv

go 1.19
