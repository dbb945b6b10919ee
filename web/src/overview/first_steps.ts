/* first_steps.ts: the ways to send data that a recorder's settings allow. */
export interface Settings {
  influx: boolean;
  mqtt: string | null;
  "http-read-only": boolean;
  "token-file": string | null;
  "write-token-file": string | null;
  streams: { name: string; source: string; place: string | null; uplinks: boolean }[];
}

export interface Step {
  title: string;
  text: string;
  code?: string;
}

const SOURCES: Record<string, string> = {
  follow: "Append lines to the file",
  stdin: "Write lines to the recorder's standard input",
  topic: "Publish JSON or plain values to a topic that matches",
  udp: "Send datagrams to the UDP port",
};
const HTTP_TITLE = "Home Assistant, Telegraf and scripts";

/** `base` is the URL of the recorder, with a final slash. */
export function firstSteps(settings: Settings, base: string): Step[] {
  const hasToken = Boolean(settings["token-file"] ?? settings["write-token-file"]);
  const curl = (path: string, body: string): string =>
    `curl '${base}${path}' \\\n  ${hasToken ? '-H "Authorization: Bearer $TOKEN" ' : ""}${body}`;
  const steps = settings.streams.map(({ name, source, place, uplinks }): Step => {
    const title = `Stream ${name}`;
    const path = `api/v1/streams/${encodeURIComponent(name)}/samples`;
    if (uplinks) return { title, text: "Forward the uplinks of your network server to:", code: source === "post" ? base + path : (place ?? source) };
    if (source === "post") return { title, text: "Post JSON or CSV:", code: curl(path, `-H 'Content-Type: application/json' -d '{"temp": -18.5}'`) };
    const text = (SOURCES[source] ?? "The recorder is waiting for data from its source") + (source === "topic" ? `, on ${settings.mqtt}` : "");
    return place && source !== "stdin" ? { title, text: `${text}:`, code: place } : { title, text: `${text}.` };
  });
  if (settings["http-read-only"]) {
    steps.push({ title: HTTP_TITLE, text: "This recorder accepts no data over HTTP. Remove http-read-only, and restart it with:", code: "--influx yes" });
  } else if (settings.influx) {
    const login = hasToken ? ", with a token that may write as the password" : "";
    const text = `Point an InfluxDB 1.x client at this recorder${login}, or send a test reading:`;
    steps.push({ title: HTTP_TITLE, text, code: curl("write", "-d 'kitchen,device=Freezer temp=-18.5'") });
  } else {
    steps.push({ title: HTTP_TITLE, text: "Not enabled. To accept InfluxDB line protocol, add to the recorder's options:", code: "--influx yes" });
  }
  if (!settings.streams.some(({ source }) => source === "topic")) {
    const code = `${settings.mqtt ? "" : "--mqtt mqtt://localhost:1883 "}--topic 'zigbee=zigbee2mqtt/+device'`;
    steps.push({ title: "Zigbee2MQTT, Tasmota, Shelly and ESPHome", text: "Not enabled. To record MQTT topics, add to the recorder's options:", code });
  }
  return steps;
}
