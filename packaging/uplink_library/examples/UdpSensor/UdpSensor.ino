// Sends pins A0 and A1 as UDP datagrams with the Ethernet library. WiFiUDP has
// the same methods. Datagrams are not authenticated: use a trusted network.
#define QRES_UPLINK_COLUMNS 2  // these two limits leave an Uno enough RAM
#define QRES_UPLINK_RING 128
#include <Ethernet.h>
#include <qres_uplink.h>

uint8_t mac[] = {0x02, 0, 0, 0, 0, 0x01};  // unique on your network
const IPAddress RECORDER(192, 0, 2, 1);    // replace with the address of qresd
const uint16_t PORT = 5150;
EthernetUDP udp;

// A row every 10 s, parity after 3 packets; a row waits at most 60 periods,
// unless a pin has moved by more than 8. No row is too large, and
// the recorder learns of dropped ones.
qres_uplink up = QRES_UPLINK("10s+3:split:silence:11m a0 a1", 60);
const uint32_t BOUNDS[] = {8, 8};
uint32_t sampled_ms;

void setup() {
  while (!Ethernet.begin(mac)) delay(10000);
  udp.begin(PORT);
  sampled_ms = millis();
}

void loop() {
  if (millis() - sampled_ms < 10000) return;
  sampled_ms += 10000;

  int32_t row[] = {analogRead(A0), analogRead(A1)};
  uint8_t packet[QRES_UPLINK_ROOM];
  uint8_t datagram[sizeof "sensor-1" + sizeof packet + 2];

  qres_uplink_add(&up, row);
  while (uint16_t size = qres_uplink_poll(qres_uplink_hurry_beyond(&up, BOUNDS),
                                          packet, sizeof packet)) {
    udp.beginPacket(RECORDER, PORT);
    udp.write(datagram, qres_uplink_wrap(datagram, "sensor-1", packet, size));
    udp.endPacket();
  }
  Ethernet.maintain();
}
