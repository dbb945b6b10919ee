#!/bin/sh
# with_node.sh: runs a command with Node 26 or later, as the dashboard requires.
#
# Usage: with_node.sh FOLDER COMMAND... Debian 12 has 18; the version that
# web/package.json names then comes from npm, into FOLDER.
set -eu
folder=$1
shift
if [ "$(node -p 'parseInt(process.versions.node)')" -lt 26 ]; then
    version=$(node -p 'require("./web/package.json").config.node')
    package=node-linux-$(node -p process.arch)
    if [ ! -x "$folder/node_modules/$package/bin/node" ]; then
        npm install --prefix "$folder" --no-save --no-audit --no-fund \
            "$package@$version"
    fi
    PATH=$folder/node_modules/$package/bin:$PATH
fi
exec "$@"
