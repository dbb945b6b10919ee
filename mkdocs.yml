# mkdocs.yml: the manual. `mkdocs build --strict` writes it to build/site.
site_name: QRES
site_description: Lossless compression, recording and federated learning for sensor time series
site_dir: build/site
use_directory_urls: false  # so that the site also opens from the file system
hooks:
  - tools/reference/mkdocs_hook.py
watch: [README.md, include, spec]
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.top]
extra_css: [manual.css]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
nav:
  - Home: index.md
  - Tutorials:
      - tutorials/install.md
      - tutorials/compress-a-csv.md
      - tutorials/record-a-sensor.md
      - tutorials/send-from-a-sensor.md
      - tutorials/use-python.md
  - Guides:
      - Files:
          - guides/compress-files.md
          - guides/input-formats.md
          - guides/convert.md
          - guides/append-and-join.md
          - guides/query.md
          - guides/lossy-compression.md
          - guides/tuning.md
          - guides/recovery.md
      - Libraries:
          - guides/dataframes.md
          - guides/duckdb.md
          - guides/polars-and-dask.md
          - guides/numpy-and-zarr.md
          - guides/c-tables.md
          - guides/c-scans.md
          - guides/c-write-tables.md
          - guides/c-codec.md
      - Recorder:
          - guides/run-the-recorder.md
          - guides/recorder-service.md
          - guides/recorder-input.md
          - guides/mqtt.md
          - guides/receive-uplinks.md
          - guides/line-protocol.md
          - guides/query-the-recorder.md
          - guides/connect-other-systems.md
          - guides/monitor-the-recorder.md
          - guides/monitor-devices.md
      - Faults and anomalies:
          - guides/find-anomalies.md
          - guides/faulty-sensors.md
          - guides/predictors-and-genes.md
          - guides/custom-predictors.md
      - Devices:
          - guides/firmware.md
          - guides/plan-an-uplink.md
          - guides/uplink-firmware.md
          - guides/lorawan-consoles.md
          - guides/radio-packets.md
          - guides/predictive-suppression.md
          - guides/record-predictive-streams.md
          - guides/firmware-swarm.md
      - Swarms:
          - guides/run-a-swarm.md
          - guides/limit-swarm-traffic.md
          - guides/train-your-own-model.md
          - guides/first-estimate.md
          - guides/forecast.md
          - guides/neighbour-checks.md
          - guides/grow-and-renew.md
          - guides/revoke-a-node.md
          - guides/swarm-privacy.md
          - guides/secure-aggregation.md
          - guides/share-the-noise.md
          - guides/norm-proofs.md
          - guides/debug-a-swarm.md
          - guides/simulate.md
      - guides/troubleshooting.md
  - Reference:
      - Commands:
          - reference/qres.md
          - reference/qresd.md
          - reference/qres-sim.md
      - reference/configuration.md
      - reference/line-formats.md
      - reference/device-messages.md
      - reference/http-api.md
      - reference/metrics-and-events.md
      - reference/c-api.md
      - reference/python-api.md
      - reference/javascript-api.md
      - reference/errors.md
      - reference/data-types.md
      - reference/text-tables.md
      - reference/limits.md
      - reference/compatibility.md
      - reference/firmware-footprint.md
      - reference/scenarios.md
      - reference/simulation-results.md
      - reference/claims.md
      - reference/glossary.md
      - reference/file-layout.md
      - reference/specifications.md
      - CHANGELOG.md
  - Concepts:
      - concepts/architecture.md
      - concepts/compression.md
      - concepts/data-model.md
      - concepts/durability.md
      - concepts/federated-learning.md
      - concepts/security-and-privacy.md
      - concepts/simulation.md
      - concepts/benchmarks.md
      - THEORY.md
  - Contributing:
      - contributing/build-and-test.md
      - contributing/source-layout.md
      - contributing/code-tour.md
      - contributing/code-conventions.md
      - contributing/add-a-format.md
      - Design decisions:
          - DESIGN.md
          - contributing/design-codec.md
          - contributing/design-input.md
          - contributing/design-performance.md
          - contributing/design-storage.md
          - contributing/design-queries.md
          - contributing/design-duckdb.md
          - contributing/design-series.md
          - contributing/design-uplink.md
          - contributing/design-nodes.md
          - contributing/design-swarm.md
          - contributing/design-learning.md
          - contributing/design-detection.md
          - contributing/design-cryptography.md
          - contributing/design-browser.md
      - Dashboard: web/README.md
      - Sample data: samples/README.md
      - contributing/releases.md
      - SECURITY.md
