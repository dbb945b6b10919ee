// Sends pin A0 and the uptime over the serial port. Needs no radio. Record with:
//   stty -F /dev/ttyACM0 115200
//   qresd --follow lab=/dev/ttyACM0 --uplinks lab --schema '1s+3 a0 uptime'
#include <qres_uplink.h>

// A row every second, parity after 3 packets; a row waits at most 5 periods.
qres_uplink up = QRES_UPLINK("1s+3 a0 uptime", 5);
uint32_t sampled_ms;
uint16_t dropped;

void setup() { Serial.begin(115200); }

void loop() {
  if (millis() - sampled_ms < 1000) return;
  sampled_ms += 1000;

  int32_t row[] = {analogRead(A0), (int32_t)(millis() / 1000)};
  uint8_t packet[QRES_UPLINK_ROOM];
  char line[sizeof "sensor-1" + 2 * sizeof packet + 6];

  qres_uplink_add(&up, row);
  while (uint16_t size = qres_uplink_poll(&up, packet, sizeof packet)) {
    qres_uplink_wrap_line(line, "sensor-1", packet, size);
    Serial.print(line);
  }
  if (qres_uplink_dropped(&up) != dropped) {
    dropped = qres_uplink_dropped(&up);
    Serial.println(F("rows were dropped; check the QRES_UPLINK_* limits"));
  }
}
