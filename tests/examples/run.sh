#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Checks the packages of the clients, a generated client, deploy/ and the commands in the documents, with the
# dynakvd and dynakv of the PATH. Installs npm packages in build/examples. `.ci/run examples` calls this.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly root=$PWD here=$PWD/tests/examples document=$PWD/resources/api/openapi.json

cmake/install-dependencies.sh test clients examples
mkdir -p build/examples
cd build/examples
cp "$here"/{package.json,package-lock.json,typed.mts} "$root/tests/deploy/manifests.mjs" .
if ! cmp -s package-lock.json installed.json; then
    npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
    cp package-lock.json installed.json
fi
PATH=$PWD/node_modules/.bin:$PATH

echo "== packages of the clients"
rm -rf generated python node_modules/dynakv
mkdir generated node_modules/dynakv
tar -xf "$(npm pack --silent "$root/clients/javascript")" -C node_modules/dynakv --strip-components 1
cp -r "$root/clients/python" .
(cd python && /usr/bin/python3 -c 'from setuptools import build_meta; build_meta.build_wheel("dist")' >/dev/null)
PYTHONPATH=$(echo python/dist/*.whl) python3 -c 'from dynakv import Client'
cmp "$root/clients/javascript/LICENSE" node_modules/dynakv/LICENSE
python3 -m zipfile -e python/dist/*.whl python/unpacked
cmp "$root/clients/python/LICENSE" "$(find python/unpacked -name LICENSE)"

echo "== a generated client"
REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true redocly lint --config "$here/redocly.yaml" "$document"
openapi-typescript "$document" --output generated/paths.ts
tsc --strict --noEmit --target es2022 --module preserve --typeRoots none typed.mts
esbuild typed.mts --bundle --format=esm --outfile=typed.mjs --log-level=warning

echo "== Kubernetes"
node manifests.mjs <"$root/deploy/kubernetes.yaml"
if sed 's/replicas: 3/replicas: three/' "$root/deploy/kubernetes.yaml" | node manifests.mjs 2>/dev/null; then
    echo "examples: a wrong manifest was accepted" >&2
    exit 1
fi

failed=0
for test in deploy/tst_deploy.py docs/tst_documents.py; do
    echo "== $test"
    python3 "$root/tests/$test" || failed=1
done
exit "$failed"
