#!/bin/sh
# install_packages.sh: installs the packages of web/package-lock.json.
#
# Usage: install_packages.sh DIRECTORY. They go to DIRECTORY/web, and stay there
# until the lock file changes.
set -eu
mkdir -p "$1/web"
cp web/package.json web/package-lock.json web/.npmrc "$1/web"
cd "$1/web"
if ! cmp -s package-lock.json node_modules/installed.json; then
    npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier \
        --loglevel=error
    cp package-lock.json node_modules/installed.json
fi
