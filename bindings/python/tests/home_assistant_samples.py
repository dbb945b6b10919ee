"""home_assistant_samples.py: databases with the columns that the import reads."""

import json
import sqlite3

TABLES = """
PRAGMA journal_mode = WAL;
CREATE TABLE schema_changes (change_id INTEGER PRIMARY KEY, schema_version);
CREATE TABLE recorder_runs (run_id INTEGER PRIMARY KEY, end);
CREATE TABLE states_meta (metadata_id INTEGER PRIMARY KEY, entity_id UNIQUE);
CREATE TABLE state_attributes (attributes_id INTEGER PRIMARY KEY, shared_attrs TEXT);
CREATE TABLE states (state_id INTEGER PRIMARY KEY, state TEXT, last_updated_ts FLOAT,
    attributes_id INTEGER, metadata_id INTEGER);
CREATE INDEX by_entity ON states (metadata_id, last_updated_ts);
CREATE TABLE statistics_meta (id INTEGER PRIMARY KEY, statistic_id UNIQUE,
    unit_of_measurement, has_sum, name);
CREATE TABLE statistics (id INTEGER PRIMARY KEY, metadata_id INTEGER, start_ts FLOAT,
    mean FLOAT, state FLOAT, sum FLOAT);
CREATE UNIQUE INDEX by_statistic ON statistics (metadata_id, start_ts);
INSERT INTO schema_changes VALUES (1, 47), (2, 53);
"""


class Home:
    def __init__(self, path):
        self.path = path
        self.connection = sqlite3.connect(path)
        self.connection.executescript(TABLES)

    def run(self, sql, *values):
        with self.connection:
            return self.connection.execute(sql, values)

    def add_states(self, entity, rows, **attributes):
        """`rows` has (seconds, state)."""
        self.run("INSERT OR IGNORE INTO states_meta VALUES (NULL, ?)", entity)
        (number,) = self.run("SELECT metadata_id FROM states_meta WHERE entity_id = ?",
                             entity).fetchone()
        shared = self.run("INSERT INTO state_attributes VALUES (NULL, ?)",
                          json.dumps(attributes)).lastrowid
        with self.connection:
            self.connection.executemany(
                f"INSERT INTO states VALUES (NULL, ?2, ?1, {shared}, {number})", rows)

    def add_statistics(self, name, unit, rows, has_sum=False, title=None):
        """`rows` has (seconds, value). A meter's sum is 1,000 below its reading."""
        number = self.run("INSERT INTO statistics_meta VALUES (NULL, ?, ?, ?, ?)",
                          name, unit, has_sum, title).lastrowid
        values = "NULL, ?2, ?2 - 1000" if has_sum else "?2, NULL, NULL"
        with self.connection:
            self.connection.executemany(
                f"INSERT INTO statistics VALUES (NULL, {number}, ?1, {values})", rows)
