# Makes a man page from the page that 'claviger COMMAND --help-all' prints. Variables: name, date, version.
# picocli's generator would lose the groups and the examples, and needs Asciidoctor.

function text(line) {
  gsub(/\\/, "\\e", line)
  gsub(/-/, "\\-", line)
  return line ~ /^[.']/ ? "\\&" line : line
}

function item(line, gap) { # "  --wait 30s   give up after this time", where the second column may be missing
  sub(/^ +/, "", line)
  gap = match(line, /   */)
  print ".TP\n.B " (commands ? text(name "-") : "") text(gap ? substr(line, 1, gap - 1) : line) (commands ? "(1)" : "")
  if (gap) print text(substr(line, gap + RLENGTH))
}

{ lines[NR] = $0 }

END {
  print ".TH " toupper(name) " 1 \"" date "\" \"Claviger " version "\" \"Claviger\""
  summary = lines[1]
  sub(/\.$/, "", summary)
  print ".SH NAME\n" text(name) " \\- " text(summary)
  for (i = 2; i <= NR; i++) {
    line = lines[i]
    if (line == "") {
      paragraph = 1
      continue
    }
    if (line ~ /^Usage: /) {
      print ".SH SYNOPSIS\n.B " text(substr(line, 8))
    } else if (line ~ /^Exit status: /) {
      print ".SH EXIT STATUS\n" text(substr(line, 14))
    } else if (line ~ /^   /) {
      sub(/^ +/, "", line)
      print text(line)
    } else if (line ~ /^  /) {
      if (!sections++) print ".SH EXAMPLES"
      item(line)
    } else if (lines[i + 1] ~ /^  / && line !~ /:$/) {
      sections++
      commands = line ~ /^Commands/ # Each has a page of its own.
      print ".SH " toupper(text(line))
    } else {
      if (paragraph && !notes++) print ".SH NOTES"
      else if (paragraph) print ".PP"
      print text(line)
    }
    paragraph = 0
  }
}
