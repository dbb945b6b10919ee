# CMakeLists.txt: the Zephyr module. All sources get the same limits.
if(CONFIG_QRES_UPLINK)
  zephyr_include_directories(../src)
  zephyr_compile_definitions(
    QRES_UPLINK_COLUMNS=${CONFIG_QRES_UPLINK_COLUMNS}
    QRES_UPLINK_RING=${CONFIG_QRES_UPLINK_RING}
    QRES_UPLINK_ROOM=${CONFIG_QRES_UPLINK_ROOM}
    QRES_UPLINK_SPLIT=${CONFIG_QRES_UPLINK_SPLIT}
    QRES_UPLINK_PARITY=$<BOOL:${CONFIG_QRES_UPLINK_PARITY}>)
endif()
