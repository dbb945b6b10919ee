// Sends pins A0 and A1 over LoRaWAN with RadioLib 7.7.1. Too large for an Uno.
// Set the radio, pins, region and keys below. RadioLib's LoRaWAN notes explain
// how to keep the join nonces across resets, which a deployed device must do.
#include <RadioLib.h>
#include <qres_uplink.h>

SX1276 radio = new Module(10, 2, 9, 3);  // NSS, DIO0, reset, DIO1
LoRaWANNode node(&radio, &EU868);
const uint64_t JOIN_EUI = 0, DEV_EUI = 0;
const uint8_t NWK_KEY[16] = {0}, APP_KEY[16] = {0};
const uint32_t AIRTIME_MS_PER_HOUR = 36000;  // a duty cycle of 1 %

// A row every minute, parity after 3 packets; a row waits at most 15 periods.
qres_uplink up = QRES_UPLINK("60s+3 a0 a1", 15);
uint32_t sampled_ms, sent_ms;

// The payload size depends on the data rate and on pending MAC answers.
uint16_t radio_room() {
  uint32_t pause_ms = node.dutyCycleInterval(AIRTIME_MS_PER_HOUR, node.getLastToA());

  return millis() - sent_ms < pause_ms ? 0 : node.getMaxPayloadLen();
}

bool report(const char *step, int16_t state, bool is_ok) {
  if (!is_ok) {
    Serial.print(step);
    Serial.print(F(" failed with RadioLib status "));
    Serial.println(state);
  }
  return is_ok;
}

bool join() {
  int16_t state = node.activateOTAA();

  return report("join", state, state == RADIOLIB_LORAWAN_NEW_SESSION);
}

void setup() {
  ConfigLoRa_t config;

  Serial.begin(115200);
  config.frequency = 868;
  int16_t state = radio.begin(config);
  if (state == RADIOLIB_ERR_NONE) state = node.beginOTAA(JOIN_EUI, DEV_EUI, NWK_KEY, APP_KEY);
  while (!report("radio setup", state, state == RADIOLIB_ERR_NONE)) delay(10000);
  while (!join()) delay(600000);
  sampled_ms = sent_ms = millis();
}

void loop() {
  if (millis() - sampled_ms < 60000) return;
  sampled_ms += 60000;

  int32_t row[] = {analogRead(A0), analogRead(A1)};
  uint8_t packet[QRES_UPLINK_ROOM];

  qres_uplink_add(&up, row);
  while (uint16_t size = qres_uplink_poll(&up, packet, radio_room())) {
    int16_t state = node.sendReceive(packet, size);  // on port 1, without an envelope

    sent_ms = millis();
    if (!report("uplink", state, state >= RADIOLIB_ERR_NONE)) break;
  }
}
