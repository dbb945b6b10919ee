# A root on the runner's own disk, because the package tests mount overlays of /
# and create namespaces, which a job's container does not permit.
name: Run in Debian
description: >
  Runs a command as root in a minimal Debian 12, on a clone of the checkout.
  Files that it writes to /srv/output appear in build/output.
inputs:
  command:
    description: One line of shell
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      env:
        COMMAND: ${{ inputs.command }}
      run: |
        sudo apt-get update -q
        sudo apt-get install -qy debian-archive-keyring
        mkdir -p build/files build/output
        sudo env DEBIAN_MIRROR=http://deb.debian.org/debian \
          ROOT_FILES=build/files ROOT_OUTPUT=build/output \
          tools/in-minimal-root "PATH=\$PATH:/srv/files; $COMMAND"
