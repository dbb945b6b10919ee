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
  - Home:
      - index.md
      - contents.md
  - Tutorials:
      - tutorials/install.md
      - tutorials/compress-a-csv.md
      - tutorials/record-a-sensor.md
      - tutorials/get-an-alert.md
      - tutorials/send-from-a-sensor.md
      - tutorials/use-python.md
  - Files:
      - guides/compress-files.md
      - guides/append-and-join.md
      - guides/query.md
      - guides/dataframes.md
      - guides/c-libraries.md
      - guides/recovery.md
  - Recorder:
      - guides/run-the-recorder.md
      - guides/access.md
      - guides/container.md
      - guides/upgrade.md
      - guides/recorder-input.md
      - guides/mqtt.md
      - guides/query-the-recorder.md
      - guides/home-assistant.md
      - guides/migrate-from-influxdb.md
      - guides/dashboard.md
      - guides/alerting.md
      - guides/send-notifications.md
      - guides/retention.md
      - guides/forward.md
      - guides/backup.md
  - Detection:
      - guides/find-anomalies.md
      - guides/faulty-sensors.md
      - guides/forecast.md
  - Devices:
      - guides/uplink-firmware.md
      - guides/receive-uplinks.md
      - guides/firmware.md
  - Federated learning:
      - guides/train-your-own-model.md
      - guides/run-a-flower-app.md
      - guides/run-a-swarm.md
      - guides/swarm-privacy.md
  - Concepts:
      - concepts/architecture.md
      - concepts/durability.md
      - concepts/federated-learning.md
      - concepts/security-and-privacy.md
      - concepts/benchmarks.md
      - THEORY.md
  - Reference:
      - reference/qres.md
      - reference/qresd.md
      - reference/configuration.md
      - reference/http-api.md
      - reference/influxql.md
      - reference/metrics-and-events.md
      - reference/c-api.md
      - reference/python-api.md
      - reference/javascript-api.md
      - reference/errors.md
      - reference/input-formats.md
      - reference/data-types.md
      - reference/state-directory.md
      - reference/uplinks.md
      - reference/training.md
      - reference/private-training.md
      - reference/limits.md
      - reference/compatibility.md
      - reference/claims.md
      - reference/glossary.md
      - reference/specifications.md
      - CHANGELOG.md
  - Contributing:
      - CONTRIBUTING.md
      - contributing/build-and-test.md
      - contributing/source-layout.md
      - DESIGN.md
      - SECURITY.md
      - Dashboard: web/README.md
      - Sample data: samples/README.md
  - Settled features:
      - guides/radio-formats.md
      - reference/other-swarms.md
      - guides/predictors-and-genes.md
      - guides/simulate.md
      - reference/qres-sim.md
      - reference/scenarios.md
