#!/usr/bin/env bash
# Usage: pack.sh COMMIT. Packs the libraries of a released commit into this folder.
# They are the baseline of package validation, and the old programs in the tests are compiled against them.
set -euo pipefail
target=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
commit=$(git -C "$target" rev-parse "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git -C "$(git -C "$target" rev-parse --show-toplevel)" archive "$commit" | tar -x -C "$work"

pack() { # PROJECT [OPTION...]
    # PathMap keeps this machine's folders out of the assemblies.
    dotnet pack "$work/src/$1" "${@:2}" --output "$target" -v quiet -p:PathMap="$work=/_" -p:RepositoryType=git -p:RepositoryCommit="$commit" \
        -p:IncludeSymbols=false -p:EnablePackageValidation=false -p:RunAnalyzers=false
}
pack DaprDynamo.Contracts
pack DaprDynamo.Client

# Without the program that the released package carries: validation compares only the library.
aspire=$work/src/DaprDynamo.Aspire.Hosting/DaprDynamo.Aspire.Hosting.csproj
if [ -e "$aspire" ]; then
    sed -i.original '/<ProjectReference .*LocalCluster/d' "$aspire"
    pack DaprDynamo.Aspire.Hosting -p:TargetsForTfmSpecificContentInPackage=
fi
