# The functions that the home of a key can apply to it. Core knows none of them.
dynakv_library(dynakv_updates
    SOURCES functions.h functions.cpp
    LINK dynakv_core dynakv_text)
