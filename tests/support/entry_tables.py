"""entry_tables.py: small tables that must mean the same wherever they enter.

Each has the column `temp`, with TEMPS at TIMES. Its row is a format of strftime,
in which @ stands for the reading.
"""

from datetime import datetime, timedelta
from typing import NamedTuple

TIMES = [datetime(2025, 6, 13, 20) + timedelta(hours=i) for i in range(10)]
TEMPS = [20.5 + i for i in range(10)]


class Table(NamedTuple):
    head: str
    row: str

    def lines(self, start=0, end=None):
        rows = [time.strftime(self.row).replace("@", str(temp))
                for time, temp in zip(TIMES, TEMPS, strict=True)]
        return [line + "\n" for line in self.head.split("\n") + rows[start:end]]

    def text(self, start=0, end=None):
        return "".join(self.lines(start, end))


TABLES = {
    "plain": Table("time,id,temp", "%FT%TZ,a,@"),
    "date_and_time": Table("Date,Time,id,temp", "%F,%T,a,@"),
    "lower_case": Table("id,time,date,temp", "a,%H:%M,%F,@"),
    "day_first": Table("Datum;Uhrzeit;id;temp", "%d.%m.%Y;%H:%M;a;@"),
    "month_first": Table("Date\tTime\tid\ttemp", "%m/%d/%Y\t%I:%M:%S %p\ta\t@"),
    "date_parts": Table("year,month,day,hour,id,temp", "%Y,%-m,%-d,%-H,a,@"),
    "any_name": Table("id,measured,temp", "a,%FT%T,@"),
    "compact": Table("time,id,temp", "%Y%m%dT%H%M%S,a,@"),
    "two_times": Table("calibrated,time,id,temp", "2024-01-05 08:00:00,%F %T,a,@"),
    "toa5": Table('"TOA5","Mill","CR1000","1234","Std.32","CPU:a.CR1","5678","Hourly"\n'
                  '"TIMESTAMP","id","temp"\n"TS","","Deg C"\n"","Smp","Avg"',
                  '"%F %T","a",@'),
    "settings": Table("Logger export\nSerial,1234\nInterval: 60 min\n\ntime,id,temp",
                      "%F %T,a,@"),
    "serial_number": Table("Serial number:\n1234567\nSite:\nMill\ntime,id,temp",
                           "%F %T,a,@"),
    "counted_title": Table("3 header lines\n2025-06-01 08:00:00\ntime\tid\ttemp",
                           "%F %T\ta\t@"),
    "station": Table('1234,"OLD MILL",north,51.5,7.25\ntime,id,temp', "%F %T,a,@"),
    "rdb": Table("# Gauge\ntime\tid\ttemp\n20d\t5s\t14n", "%F %T\ta\t@"),
    "numbered_comments": Table("# Columns\n#10. Time of the reading in UTC\n"
                               "#11. Temperature of the air in Celsius\ntime;id;temp",
                               "%F %T;a;@"),
}
