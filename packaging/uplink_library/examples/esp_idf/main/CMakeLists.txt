# CMakeLists.txt: the application. A component has the name of its directory.
idf_component_register(SRCS esp_idf_sensor.c PRIV_REQUIRES qres_uplink)
