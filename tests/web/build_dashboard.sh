#!/bin/sh
# build_dashboard.sh: checks the sources of web/ and builds them again.
#
# Usage: build_dashboard.sh FOLDER, after install_packages.sh. The sources are
# copied to FOLDER/web, so that the tree stays as it is. web/dist must be what
# comes out. Its WebAssembly modules are also inputs of the build.
set -eu
folder=$1
count=0

row() {
    count=$((count + 1))
    name=$1
    shift
    if "$@" >"$folder/row.log" 2>&1; then
        echo "ok $count - $name"
    else
        head -n 30 "$folder/row.log" | cut -c -200
        echo "not ok $count - $name"
        failed=yes
    fi
}

failed=no
for path in web/*; do
    case $path in
    web/node_modules | web/package*.json) continue ;;
    esac
    rm -rf "${folder:?}/$path"
    cp -R "$path" "$folder/$path"
done
cd "$folder/web"
PATH=$PWD/node_modules/.bin:$PATH
row "types and accessibility" svelte-check \
    --tsconfig ./tsconfig.json --fail-on-warnings
row "eslint" eslint .
row "build" vite build
row "web/dist is what is built" diff -rq dist "$OLDPWD/web/dist"
echo "1..$count"
[ $failed = no ]
