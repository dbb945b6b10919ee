"""statestream_home.py: a broker and a recorder with the settings of the guide.

The recorder's clock is stepped, and a webhook receives what people would.
"""

import json
import re
from contextlib import contextmanager

from harness import BUILD, ROOT, wait_until
from mqtt_peers import Broker, Client
from notification_peers import Webhook
from stepped_recorder import SteppedRecorder

GUIDE = (ROOT / "docs/guides/home-assistant.md").read_text()
STEP_S = 20  # well within MQTT's keep-alive
PROMISE_MIN = 15
ABOUT_STARTS = "watching", "interrupted"


def guide_block(language, word):
    (block,) = (each for each in re.findall(f"```{language}\n(.*?)```", GUIDE, re.S)
                if word in each)
    return block


class Home:
    def __init__(self, recorder, broker):
        self.recorder, self.broker, self.hook = recorder, broker, Webhook()
        self.seen = 0

    def start(self, *lines):
        guide = re.sub("(?m)^mqtt.*\n", "", guide_block("ini", "+entity_id"))
        config = self.recorder.folder / "qresd.ini"
        config.write_text("\n".join([f"mqtt = {self.broker.url}",
                                     f"webhook = {self.hook.url}", *lines, guide]))
        self.recorder.start("--config", config)
        self.connect()

    def until(self, condition, what, step_s=0.01):
        def step():
            self.recorder.advance(self.recorder.now_s + step_s)
            return condition()

        wait_until(step, lambda: f"{what}\n{self.recorder.log}")

    def mqtt(self):
        return self.recorder.status()["mqtt"]

    def connect(self):
        self.until(lambda: self.mqtt()["is_connected"] and self.mqtt()["subscriptions"],
                   "the subscription", 2)
        self.drain()

    def drain(self):
        """An empty message, which gives no row, follows all earlier ones."""
        count = self.mqtt()["skipped"]["empty"]
        self.broker.publish([("statestream/no/such/field", "")])
        self.until(lambda: self.mqtt()["skipped"]["empty"] > count, "the messages")

    def wait(self, minutes):
        for _ in range(minutes * 60 // STEP_S):
            self.recorder.advance(self.recorder.now_s + STEP_S)
            if self.broker.process.poll() is None:
                self.drain()

    def publish(self, states):
        """As statestream does: the bare state, then each attribute as JSON."""
        with Client(self.broker.port) as client:
            for entity, (state, attributes) in states.items():
                topic = "statestream/" + entity.replace(".", "/")
                client.publish(f"{topic}/state", state, retain=True)
                for name, value in attributes.items():
                    client.publish(f"{topic}/{name}", json.dumps(value), retain=True)
        if self.recorder.started and self.recorder.process.poll() is None:
            self.drain()

    def expect(self, minutes, *titles):
        """Returns the notifications of that time, which have exactly these titles."""
        self.wait(minutes)
        self.until(lambda: not self.recorder.status()["notifications"]["queued"],
                   "the delivery")
        posts, self.seen = self.hook.posts[self.seen:], len(self.hook.posts)
        posts = [each for each in posts if each["kind"] not in ABOUT_STARTS]
        assert sorted(each["title"] for each in posts) == sorted(titles), (
            [each["message"] for each in posts], self.recorder.log)
        return posts

    def listing(self):
        return self.recorder.request("GET", "/api/v1/alerts").json()

    def rule_states(self):
        return {rule["name"]: [each["state"] for each in rule["checks"]]
                for rule in self.listing()["rules"]}


@contextmanager
def open_home(folder, start_s):
    with Broker(folder) as broker, SteppedRecorder(BUILD, folder, start_s) as recorder:
        yield Home(recorder, broker)
