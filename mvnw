#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs the Maven that .mvn/wrapper/maven-wrapper.properties pins, getting it first if need be:
#
#   1. from its own cache, ~/.m2/wrapper/dists (MAVEN_USER_HOME instead of ~/.m2, if set);
#   2. through an installed mvn, which knows the mirrors and proxies of this machine;
#   3. from MVNW_REPOURL, the address of a Maven repository, with curl or wget.
#
# What was got is checked against the pinned sha512 before it is unpacked. No repository is named here: which one to ask
# is this machine's business. Any number of these may run at once.
set -eu

say() { printf 'mvnw: %s\n' "$*" >&2; }
fail() {
  say "$@"
  exit 1
}

home=$(cd "$(dirname "$0")" && pwd)
properties=$home/.mvn/wrapper/maven-wrapper.properties
version=$(sed -n 's/^mavenVersion=//p' "$properties")
sha512=$(sed -n 's/^sha512=//p' "$properties")
[ -n "$version" ] && [ -n "$sha512" ] || fail "$properties must set mavenVersion and sha512"

dists=${MAVEN_USER_HOME:-${HOME:?mvnw needs HOME or MAVEN_USER_HOME}/.m2}/wrapper/dists
# A part of the checksum in the name: another pin is another directory.
dist=$dists/apache-maven-$version-$(printf '%.12s' "$sha512")
archive=apache-maven-$version-bin.tar.gz

installed_mvn() { # an mvn on the PATH that is not this script
  found=$(command -v mvn 2>/dev/null) && [ ! "$found" -ef "$home/mvnw" ] && printf '%s\n' "$found"
}

checksum_of() {
  if command -v sha512sum >/dev/null 2>&1; then
    sha512sum "$1" | cut -d ' ' -f 1
  elif command -v shasum >/dev/null 2>&1; then
    shasum -a 512 "$1" | cut -d ' ' -f 1
  elif command -v openssl >/dev/null 2>&1; then
    openssl dgst -sha512 -r "$1" | cut -d ' ' -f 1
  else
    fail "cannot check what was downloaded: install sha512sum, shasum or openssl"
  fi
}

download() { # to $work/$archive; fails quietly when there is no way
  if mvn=$(installed_mvn); then
    say "getting Maven $version through $mvn"
    # Away from the project, so that the installed Maven, whatever its age, reads nothing of it.
    if (cd "$work" && "$mvn" -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
      "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" "-DoutputDirectory=$work" \
      -Dmdep.useBaseVersion=true) >"$work/log" 2>&1 </dev/null && [ -f "$work/$archive" ]; then
      return 0
    fi
    grep ERROR "$work/log" | head -n 1 >&2 || true
  fi
  [ -n "${MVNW_REPOURL:-}" ] || return 1
  url=${MVNW_REPOURL%/}/org/apache/maven/apache-maven/$version/$archive
  say "getting $url"
  if command -v curl >/dev/null 2>&1; then
    curl -fsSL --retry 3 -o "$work/$archive" "$url"
  elif command -v wget >/dev/null 2>&1; then
    wget -q -O "$work/$archive" "$url"
  else
    fail "MVNW_REPOURL is set, but there is neither curl nor wget to download with: install one"
  fi
}

install() {
  mkdir -p "$dists"
  work=$(mktemp -d "$dists/.unpacking-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  download || return 1
  actual=$(checksum_of "$work/$archive")
  [ "$actual" = "$sha512" ] ||
    fail "$archive is not the one that is pinned: its sha512 is $actual, $properties says $sha512"
  mkdir "$work/new"
  (cd "$work/new" && gzip -dc "../$archive" | tar -xf -)
  new=$work/new/apache-maven-$version
  [ -x "$new/bin/mvn" ] || fail "$archive holds no apache-maven-$version/bin/mvn"
  # The mirrors of this machine may stand in the settings of the installed Maven.
  if mvn=$(installed_mvn); then
    settings=$("$mvn" -v 2>/dev/null | sed -n 's/.*Maven home: *//p' | sed 's/[^[:print:]]//g')/conf/settings.xml
    [ ! -f "$settings" ] || cp "$settings" "$new/conf/settings.xml"
  fi
  # One rename. Who comes second would move into the first one's directory: then the first one's is as good.
  if [ ! -e "$dist" ]; then
    mv "$new" "$dist"
    rm -rf "$dist/apache-maven-$version"
  fi
  rm -rf "$work"
  trap - EXIT HUP INT TERM
}

if [ ! -x "$dist/bin/mvn" ] && ! install; then
  if mvn=$(installed_mvn); then
    say "Maven $version cannot be had; going on with the installed one ($mvn)"
    exec "$mvn" "$@"
  fi
  fail "there is no Maven $version in $dists and no way to get it:" \
    "install Maven (for example: apt-get install maven), or set MVNW_REPOURL to the address of a Maven repository"
fi
exec "$dist/bin/mvn" "$@"
