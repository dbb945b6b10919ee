---
configuration:
  token:
    name: Token
    description: >-
      The administrator's password, which can also delete data: at least 16
      ASCII characters, without spaces.
  write_token:
    name: Write-only token
    description: A different password for the InfluxDB integration and devices.
  read_token:
    name: Read-only token
    description: A different password for clients that only query.
  hosts:
    name: Host names
    description: The names by which browsers reach port 8086.
  ssl:
    name: HTTPS
    description: Serve HTTPS instead of HTTP on port 8086.
  certfile:
    name: Certificate file
    description: The PEM certificate chain in /ssl.
  keyfile:
    name: Key file
    description: The unencrypted PEM key in /ssl.
  settings:
    name: Recorder settings
    description: Lines of qresd.ini, such as "keep-days = 3650".
  secrets:
    name: Secrets
    description: >-
      Each value becomes the file /run/qres/secrets/NAME, for settings such as
      mqtt-credentials-file.
  export:
    name: Export instead of recording
    description: >-
      At the next start, write all data to export.tar.gz in the add-on's
      configuration directory, and stop.
network:
  8086/tcp: InfluxDB and HTTP API for other machines; requires a token
