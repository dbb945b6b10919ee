// Sends pins A0 and A1 over LoRaWAN with RadioLib 7.7.1. Too large for an Uno.
// Set the radio, pins, region and keys below. RadioLib's LoRaWAN notes explain
// how to keep the join nonces across resets, which a deployed device must do.
#define QRES_UPLINK_COLUMNS 2
#include <RadioLib.h>
#include <qres_uplink.h>

SX1276 radio = new Module(10, 2, 9, 3);  // NSS, DIO0, reset, DIO1
const LoRaWANBand_t &REGION = EU868;  // also the planner's --region
LoRaWANNode node(&radio, &REGION);
const uint64_t JOIN_EUI = 0, DEV_EUI = 0;
const uint8_t NWK_KEY[16] = {0}, APP_KEY[16] = {0};

// A row every minute, parity after 3 packets; a row waits at most 15 periods.
// Rows are split to fit any data rate, and the recorder learns of dropped ones.
// The silence covers 16 periods and the pauses after two packets at SF12.
qres_uplink up = QRES_UPLINK("60s+3:split:silence:30m a0 a1", 15);
uint32_t sampled_ms, sent_ms;
uint32_t pause_ms = 150000;  // after the join request, at SF12
uint16_t dropped;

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

void sample() {
  int32_t row[] = {analogRead(A0), analogRead(A1)};

  qres_uplink_add(&up, row);
  if (qres_uplink_dropped(&up) != dropped) {
    dropped = qres_uplink_dropped(&up);
    Serial.print(F("the radio cannot keep up; dropped rows: "));
    Serial.println(dropped);
  }
}

void transmit() {
  uint8_t packet[QRES_UPLINK_ROOM];
  uint8_t room = node.getMaxPayloadLen();  // depends on the data rate and MAC answers
  // If those answers leave no room, send them alone. A negative size wraps.
  bool is_blocked = room < 5 || room > 242;
  uint16_t size = is_blocked ? 0 : qres_uplink_poll(&up, packet, room);

  if (size == 0 && !is_blocked) return;
  int16_t state = node.sendReceive(packet, size, is_blocked ? 0 : 1);  // no envelope

  sent_ms = millis();
  pause_ms = REGION.dutyCycle != 0 ? 99 * node.getLastToA() : 0;  // 1 %, with any repetitions
  if (!report("uplink", state, state >= RADIOLIB_ERR_NONE)) pause_ms += 60000;
}

void loop() {
  if (millis() - sampled_ms >= 60000) {
    sampled_ms += 60000;
    sample();
  }
  if (millis() - sent_ms >= pause_ms) transmit();
}
