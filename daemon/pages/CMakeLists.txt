# Collections of any size: a small one is one text, and a large one a tree of pages. Begin with collection_view.h.
dynakv_library(dynakv_pages
    SOURCES
        btree.h btree.cpp
        btree_editor.h btree_editor.cpp
        collection_view.h collection_view.cpp
        leaf.h leaf.cpp
        node.h node.cpp
        page_set.h page_set.cpp
        parts.h parts.cpp
        tree.h tree.cpp
        tree_editor.h tree_editor.cpp
        upload.h upload.cpp
    LINK dynakv_core dynakv_text)
