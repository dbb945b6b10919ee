name: qres_uplink
build:
  cmake: zephyr
  kconfig: zephyr/Kconfig
