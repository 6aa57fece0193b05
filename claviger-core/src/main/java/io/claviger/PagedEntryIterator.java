package io.claviger;

import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;

/** Iterates over the records of a listing, with one page at a time in memory. */
final class PagedEntryIterator implements Iterator<Entry> {
    private final Function<ListOptions, Page> read;
    private ListOptions options;
    private Page page;
    private Iterator<Entry> entries;

    PagedEntryIterator(Function<ListOptions, Page> read, ListOptions options) {
        this.read = read;
        this.options = options;
        this.page = read.apply(options);
        this.entries = page.entries().iterator();
    }

    @Override
    public boolean hasNext() {
        while (!entries.hasNext() && page.next().isPresent()) {
            options = options.withAfter(page.next().get());
            page = read.apply(options);
            entries = page.entries().iterator();
        }
        return entries.hasNext();
    }

    @Override
    public Entry next() {
        if (!hasNext()) {
            throw new NoSuchElementException("no more records");
        }
        return entries.next();
    }
}
