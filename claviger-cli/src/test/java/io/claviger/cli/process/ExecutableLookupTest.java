package io.claviger.cli.process;

import static io.claviger.cli.process.ExecutableLookup.DIRECTORY;
import static io.claviger.cli.process.ExecutableLookup.FOUND;
import static io.claviger.cli.process.ExecutableLookup.NOT_EXECUTABLE;
import static io.claviger.cli.process.ExecutableLookup.NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExecutableLookupTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @BeforeEach
    void fill() throws IOException {
        Files.createDirectories(root.resolve("a/prog"));
        Files.createDirectories(root.resolve("a/only-directory"));
        Files.createDirectories(root.resolve("b"));
        Files.createDirectories(root.resolve("c"));
        Files.createFile(root.resolve("b/prog"));
        Files.createFile(root.resolve("b/only-text"));
        Files.createFile(root.resolve("c/prog"));
        assertThat(root.resolve("c/prog").toFile().setExecutable(true)).isTrue();
    }

    private ExecutableLookup search(String name, String... places) {
        String path = String.join(
                ":", java.util.Arrays.stream(places).map(p -> root + "/" + p).toList());
        return ExecutableLookup.find(name, Optional.of(path));
    }

    @ParameterizedTest
    @CsvSource({
        "'#!/bin/sh', WINDOWS_LINE_ENDS",
        "'#! /usr/bin/env bash', WINDOWS_LINE_ENDS",
        "'#!/usr/bin/perl -w', FOUND",
        "'echo no interpreter', FOUND"
    })
    void windowsLineEndsAreFoundWhereTheyHideTheInterpreter(String firstLine, ExecutableLookup result)
            throws IOException {
        Files.writeString(root.resolve("c/prog"), firstLine + "\r\nexit\r\n");
        assertThat(search("prog", "c")).isEqualTo(result);
        Files.writeString(root.resolve("c/prog"), firstLine + "\nexit\r\n");
        assertThat(search("prog", "c")).isEqualTo(FOUND);
    }

    @Test
    void searchGoesOnUntilAProgramIsFound() {
        assertThat(search("prog", "a", "b", "c")).isEqualTo(FOUND);
        assertThat(search("prog", "missing", "c")).isEqualTo(FOUND);
    }

    @Test
    void whatCannotBeRunIsToldFromWhatIsMissing() {
        assertThat(search("only-text", "a", "b", "c")).isEqualTo(NOT_EXECUTABLE);
        assertThat(search("only-directory", "a", "b", "c")).isEqualTo(DIRECTORY);
        assertThat(search("nothing", "a", "b", "c")).isEqualTo(NOT_FOUND);
    }

    @Test
    void nameWithASlashIsAPath() {
        assertThat(ExecutableLookup.find(root + "/c/prog", Optional.of(""))).isEqualTo(FOUND);
        assertThat(ExecutableLookup.find(root + "/b/prog", Optional.of(root + "/c")))
                .isEqualTo(NOT_EXECUTABLE);
        assertThat(ExecutableLookup.find(root.toString(), Optional.of(""))).isEqualTo(DIRECTORY);
        assertThat(ExecutableLookup.find("./no-such-program", Optional.of(root + "/c")))
                .isEqualTo(NOT_FOUND);
        assertThat(ExecutableLookup.find(root + "/c/prog/below", Optional.of("")))
                .isEqualTo(NOT_FOUND);
    }

    @Test
    void emptyNameIsNotFound() {
        assertThat(search("", "c")).isEqualTo(NOT_FOUND);
    }

    @Test
    void withoutPathTheUsualPlacesAreSearched() {
        assertThat(ExecutableLookup.find("sh", Optional.empty())).isEqualTo(FOUND);
    }
}
