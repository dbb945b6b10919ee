#!/usr/bin/env python3
"""test_preambles.py: the header row, first row and units below preambles.

Usage: test_preambles.py BUILD [NAME...]. The layouts imitate the exports of
real instruments; all values are invented.
"""

import gzip
import json
import pathlib
import subprocess
import sys
import tempfile
from typing import NamedTuple

ROWS = 60
FIELDS = {
    "t": lambda i: f"2025-06-13 {i // 60:02}:{i % 60:02}:00",
    "iso": lambda i: f"2025-06-13T{i // 60:02}:{i % 60:02}:00",
    "dmy": lambda i: f"13.06.2025 {i // 60:02}:{i % 60:02}:00",
    "us": lambda i: f"06/13/25 {i // 60 + 1:02}:{i % 60:02}:00 AM",
    "i": str,
    "x": lambda i: f"{i * 2e-6 - 1e-4:.5e}",
    "a": lambda i: f"{20 + i * 7 % 13 / 10:.1f}",
    "b": lambda i: f"{50 + i * 5 % 17 / 100:.2f}",
    "k": lambda i: f"{20 + i * 7 % 13 / 10:.1f}".replace(".", ","),
    "n": lambda i: str(i * 3 % 7),
    "room": lambda i: ("hall", "attic", "cellar")[i % 3],
    "who": lambda i: "".join(chr(97 + i // 26**k % 26) for k in range(3)) + "o",
}


class Case(NamedTuple):
    name: str
    top: str  # the lines above the generated rows
    row: str  # a format string over FIELDS
    names: str  # joined by "|"; "" without a header row
    rows: int = ROWS
    kept: int = 0  # lines at the end of `top` that are rows
    units: str = ""
    warning: str = ""
    repeated: int = 0  # of the kept lines, those that are not counted as rows
    is_listed: bool = False  # the names come from a list, not a header row


def repeat(line: str, count: int) -> str:
    return "".join(line.format(i=i, j=i * 3) + "\n" for i in range(count))


def table(row: str, count: int, first: int = 0) -> str:
    return "".join(
        row.format(**{key: make(i) for key, make in FIELDS.items()}) + "\n"
        for i in range(first, first + count))


BINS = [f"{0.5 * 1.4 ** k:.3g}" for k in range(12)]
EPW_TOP = ("LOCATION,Mill,-,NLD,Demo,000007,52.3,4.7,1.0,-2.0\nHOLIDAYS,No,0,0,0\n"
           "COMMENTS 1,none\nDATA PERIODS,1,1,Data,Sunday, 1/ 1,12/31\n")

CASES = [
    Case("size bins", "Operator\tlab\nPeriod\t60\nSample\tDate\t" + "\t".join(BINS)
         + "\tTotal\n", "{i}\t{t}" + "\t{b}" * 13, "Sample|Date|0.5|0.7"),
    Case("size bins after a label", "Site,Date," + ",".join(BINS) + "\n",
         "{room},{t}" + ",{b}" * 12, "Site|Date|0.5"),
    Case("falling wavelengths", "Scan,Lamp," + ",".join(BINS[::-1]) + "\n",
         "{i},{n}" + ",{b}" * 12, "Scan|Lamp|20.2"),
    Case("unsorted depths", "No,Time,5,0.5,20\n", "{i},{t},{a},{b},{a}", "No|Time|5"),
    Case("tabs before timestamps", "Cell 7\nRate,2\nn,when,volts\n",
         "{i},\t{t},{a}", "n|when|volts"),
    Case("semicolons above spaces", "MONITOR\n\nDate; Time; Flow; Mass;\n\n",
         "{t} {n} {a}", "Date|Time|Flow|Mass"),
    Case("too few semicolons", "MONITOR\n\nDate; Time; Flow; Mass;\n\n",
         "{t} {n} {a} 0", "Date|Time|Flow|Mass|", warning="fewer names"),
    Case("commas above tabs", "time,flow,mass\n", "{t}\t{n}\t{a}", "time|flow|mass"),
    Case("names that may be shifted", "stamp;flow;mass\n", "{t} {n} {a}", "",
         warning="another delimiter"),
    Case("one weather row", EPW_TOP, "1995,1,1,{i},60,C9?9" + ",{a}" * 20, "", rows=1),
    Case("channel sections", "Level logger\n==== LOGGER DATA ====\n[Channel 1]\n"
         "Name =LEVEL\n[Channel 2]\nName =TEMP\n[Data]\n", "{t}   {a}   {b}", "",
         warning="no header row"),
    Case("underlined names with spaces",
         "      Date     Hour   Wind dir Wind speed\n"
         "   -------  -------    -------    -------\n",
         "{t}{a:>11}{b:>11}", "Date", rows=900,
         warning="underlines more columns"),
    Case("seconds since 2000",
         "* Probe\n# name 0 = timeK: Time\n# name 1 = t: T\n*END*\n",
         "7064244{i:0>2}  {a}", "timeK|t", is_listed=True),
    Case("pairs", "logger,demo\nfirmware,3.1\nserial number,0000 0007\n"
         "time zone,UTC\nsamples,60\nlat,48.2\n-----,-----\ntime,temp\n",
         "{t},{a}", "time|temp"),
    Case("pairs without a rule", "site,Mill\nowner,Ada\nlat,48.2\n"
         "time zone,UTC\ntime,temp\n", "{t},{a}", "time|temp"),
    Case("tektronix", "Model,DEMO4\nFirmware,1.0\n\nWaveform,ANALOG,,\n"
         "Horizontal Units,s,,\nSample Interval,2e-06,,\nProbe,10,10,10\n"
         "Vertical Units,V,V,V\n,,,\nLabel,,,\nTIME,CH1,CH2,CH3\n",
         "{x},{a},{b},{a}", "TIME|CH1|CH2|CH3"),
    Case("tektronix settings beside the data",
         "Record Length,2.5e3,,-1.04e-04,20.1,\n"
         "Source,CH1,,-1.02e-04,20.2,\n", ",,,{x},{a},", "", kept=2),
    Case("rigol", "X,CH1,Start,Increment,\nSequence,Volt,-6.0e-04,1.0e-06\n",
         "{i},{a},", "X|CH1|Start"),
    Case("rigol units", "X,CH1,CH2,\nSecond,Volt,Volt,\n", "{x},{a},{b},",
         "X|CH1|CH2|", units="Second|Volt|Volt|"),
    Case("keysight scope", "x-axis,1,2\nsecond,Volt,Volt\n", "{x},{a},{b}",
         "x-axis|1|2", units="second|Volt|Volt"),
    Case("keysight logger", "Name:,Oven\nOwner:,Ada\nTotal Channels:,40\n"
         "Channel,Name,Function,Range,Scale,Alarm\n"
         + repeat("1{i:02},,Temp (Type K),None,False,Off", 40)
         + "Scan Control:,Start Action:,Immediately\n"
         "Scan,Time,101 (C),Alarm 101\n", "{i},{t},{a},0",
         "Scan|Time|101 (C)|Alarm 101"),
    Case("labview", "LabVIEW Measurement\t\nWriter_Version\t2\n"
         "Separator\tTab\nDate\t2025/06/13\n***End_of_Header***\t\n\t\n"
         "Channels\t2\t\t\nSamples\t60\t60\t\n"
         "Date\t2025/06/13\t2025/06/13\t\nTime\t10:00:00\t10:00:00\t\n"
         "Y_Unit_Label\tVolts\tVolts\t\nX0\t0.0E+0\t0.0E+0\t\n"
         "***End_of_Header***\t\t\t\nX_Value\tforce\taccel\tComment\n",
         "{x}\t{a}\t{b}", "X_Value|force|accel"),
    Case("optional last cell", "time,temp,note\n", "{t},{a}", "time|temp"),
    Case("sma", "sep=;\nVersion CSV1|Tool SE|Linebreaks CR/LF|Precision 3\n\n"
         ";SN: 2100000001;SN: 2100000001\n;SB 3000;SB 3000\n"
         ";2100000001;2100000001\n;Total yield;Power\n;Counter;Analog\n"
         "dd.MM.yyyy HH:mm:ss;kWh;kW\n", "{dmy};{k};{k}", "|Total yield|Power",
         units="|kWh|kW"),
    Case("kinds", ",Inverter 1,Inverter 1,Inverter 1\n,E.Wh,Net.Hz,Net.W\n"
         ",Analog,Analog,Analog\nDD.MM.YYYY hh:mm:ss,[Wh],[Hz],[W]\n",
         "{dmy},{i},{b},{n}", "|E.Wh|Net.Hz|Net.W", units="|Wh|Hz|W"),
    Case("groups", ",Indoor,,Outdoor,\ntime,temp,hum,temp,hum\n",
         "{t},{a},{b},{a},{b}", "time|temp|hum|temp|hum"),
    Case("hoboware", '"Plot Title: 1000001"\n"#","Date Time, GMT-04:00",'
         '"Temp, °C (LGR S/N: 1000001)","Stopped (LGR S/N: 1000001)"\n',
         "{i},{us},{a},", "#|Date Time, GMT-04:00|Temp, °C (LGR S/N: 1000001)"
         "|Stopped (LGR S/N: 1000001)"),
    Case("testo", "Instrument name: demo;;13.06.2025 09:00:00;\n"
         "Start time: 13.06.2025 00:00:00;;Minimum;Maximum\n"
         "Channels: 2;no.1 [°C];20,0;21,2\nPoints: 60;no.2 [%rH];20,0;21,2\n"
         ";;;\nid;Date/Time;no.1 [°C];no.2 [%rH]\n", "{i};{dmy};{k};{k}",
         "id|Date/Time|no.1 [°C]|no.2 [%rH]"),
    Case("graphtec", "Vendor,Demo\nModel,GL1\nSampling interval,1min\n"
         "Start time,2025/06/13,00:00:00\nAMP settings\n"
         "CH,Signal name,Input,Range,Filter,Span\n"
         + repeat('CH{i},"CH {i}",TEMP,TC_K,Off,2000.0,-200.0,degC', 20)
         + "Data\nNumber,Date&Time,ms,CH1,CH2,Alarm1-10,AlarmOut\n"
         "NO.,Time,ms,degC,degC,A1234567890,A1234\n",
         "{i},{t},0,+{a},+{b},LLLLLLLLLL,LLLL",
         "Number|Date&Time|ms|CH1|CH2|Alarm1-10|AlarmOut",
         units="||ms|degC|degC||"),
    Case("yokogawa", '"Model","DL1"\n"BlockNumber",1\n'
         '"TraceName","CH1","CH2",\n"BlockSize",60,60,\n'
         '"Date","2025/06/13","2025/06/13",\n"Time","10:00:00","10:00:00",\n'
         '"VUnit","V","A",\n"HResolution",1.0E-06,1.0E-06,\n"HUnit","s","s",\n',
         ",{a},{b},", "TraceName|CH1|CH2|", units="|V|A|"),
    Case("hioki", '"File name","A.CSV","V 1.00"\n"Title comment",""\n'
         '"Trigger Time","\'25-06-13 00:00:00"\n"CH","U1-1","U1-2"\n'
         '"Mode","Voltage","Tc"\n"Range","1V","100C"\n"Comment","",""\n'
         '"Ratio"," 1.0E+00"," 1.0E+00"\n"Time","U1-1[V]","U1-2[C]"\n',
         "{x}, {a}, {b}", "Time|U1-1[V]|U1-2[C]"),
    Case("sea-bird", "* Demo Data File:\n" + repeat("* cal {i} = {j}, ok", 120)
         + "# name 0 = scan: Scan Count\n# name 1 = t090C: Temperature\n"
         "*END*\n", "{i:>11}{a:>11}{b:>11}{n:>11}", ""),
    Case("ndbc", "#YY  MM DD hh mm WDIR WSPD  PRES  ATMP\n"
         "#yr  mo dy hr mn degT m/s    hPa  degC\n",
         "2025 06 13 00 {i:0>2} {n:>3}  {a} {b:>6}  {a}",
         "YY|MM|DD|hh|mm|WDIR|WSPD|PRES|ATMP",
         units="yr|mo|dy|hr|mn|degT|m/s|hPa|degC", rows=30),
    Case("biologic", "EC-Lab ASCII FILE\nNb header lines : 9\n\n"
         "Run on channel : 1\nElectrode area : 0,001 cm2\n"
         "Ns                  0                   1\n"
         "Is                  0,000               1,000\n\n"
         "mode\tox/red\ttime/s\tEwe/V\tI/mA\t\n", "1\t0\t{i},0\t{k}\t{k}",
         "mode|ox/red|time/s|Ewe/V|I/mA"),
    Case("gamry", "EXPLAIN\nTAG\tCV\nDATE\tLABEL\t6/13/2025\tDate\n"
         "VINIT\tPOTEN\t0.0E+000\tF\tInitial E (V)\n"
         "SCANRATE\tQUANT\t1.0E+002\tScan Rate (mV/s)\nCURVE\tTABLE\t60\n"
         "\tPt\tT\tVf\tIm\tOver\n\t#\ts\tV vs. Ref.\tA\tbits\n",
         "\t{i}\t{x}\t{a}\t{b}\t...........", "|Pt|T|Vf|Im|Over",
         units="||s|V vs. Ref.|A|bits"),
    Case("maccor", "Today's Date 06/14/2025\tDate of Test:\t06/13/2025\t"
         "Filename:\tcell.001\nRec#\tCyc#\tAmps\tVolts\tState\tDPt Time\n",
         "{i}\t0\t{a}\t{b}\tR\t{t}", "Rec#|Cyc#|Amps|Volts|State|DPt Time"),
    Case("toa5", '"TOA5","Mill","CR1","77","Std.1"\n'
         '"TIMESTAMP","RECORD","Batt_Min","Batt_TMn","PTemp"\n'
         '"TS","RN","Volts","","oC"\n"","","Min","TMn","Smp"\n',
         '"{t}",{i},{b},"{t}",{a}', "TIMESTAMP|RECORD|Batt_Min|Batt_TMn|PTemp",
         rows=2, units="||Volts||oC"),
    Case("rdb", repeat("# note {i}", 22) + "agency_cd\tsite_no\tdatetime\t"
         "01_00060\t01_00060_cd\n5s\t15s\t20d\t14n\t10s\n",
         "DEMO\t0100\t{t}\t{n}\tA", "agency_cd|site_no|datetime|01_00060|"
         "01_00060_cd", units="||||"),
    Case("epw", "LOCATION,MILL,-,XYZ,Demo,1,52.3,4.7\nHOLIDAYS,No,0,0,0\n"
         'COMMENTS 1,"a, b"\nDATA PERIODS,1,1,Data,Sunday, 1/ 1,12/31\n',
         "2025,1,1,{i},60,C9*0?9,{a},{b},{n},{n}", ""),
    Case("cams", repeat("# {i}. Column; see the manual", 60)
         + "#\n# Observation period;TOA;GHI\n", "{iso}/{iso};{a};{b}",
         "Observation period|TOA|GHI", rows=4),
    Case("tmy3", '700001,"MILL",XY,-9.0\nDate (MM/DD/YYYY),Time (HH:MM),'
         "GHI (W/m^2),GHI source,GHI uncert (%)\n",
         "01/13/1997,00:{i:0>2},{n},1,0",
         "Date (MM/DD/YYYY)|Time (HH:MM)|GHI (W/m^2)|GHI source|"
         "GHI uncert (%)", rows=30),
    Case("srml", "90001\t2025\t1000\t0\t2010\t0\n", "1\t{i}\t{n}\t12\t{n}\t12",
         ""),
    Case("pvsyst", "36,0.005,-0.07,Demo module\n60,12\n",
         "{a}" + ",{b}" * 11, ""),
    Case("sadf", "host;-1;2025-06-13 00:00:00 UTC;LINUX-RESTART\t(8 CPU)\n"
         "# hostname;interval;timestamp;FAN;DEVICE;rpm\n",
         "host;60;{t} UTC;{n};isa-0200;{b}",
         "hostname|interval|timestamp|FAN|DEVICE|rpm", rows=4),
    Case("surfrad", " Mill\n   37.70  105.92 2317 m version 1\n",
         " 2025   1  1  1  0 {i:>2}" + "{a:>8} 0" * 5, ""),
    Case("station table above the data", "latitude,longitude,elevation\n"
         "48.2,16.4,190.0\n\ntime,temp,hum\n", "{iso},{a},{b}",
         "time|temp|hum"),
    Case("numeric settings", "1000,2\n0.5,1\ntime,volts\n", "{x},{a}",
         "time|volts"),
    Case("timestamps between spaces", "time  temp  hum\n", "{iso}  {a}  {b}",
         "time|temp|hum"),
    Case("spaces below settings", repeat("gain {i} = {j}, ok", 150)
         + "x y z\n", "{x} {a} {b}", "x|y|z"),
    Case("percent comments", repeat("% step {i}, {j}", 150) + "% x,y\n",
         "{x},{a}", "x|y"),
    Case("slash comments", repeat("// step {i}; {j}", 150) + "x,y\n",
         "{x},{a}", "x|y"),
    Case("comments below the names", "x,y\n" + repeat("# a, b {i}", 150),
         "{x},{a}", "x|y"),
    Case("comments without names", repeat("; gain = {i}, high", 150),
         "{x},{a}", ""),
    Case("settings without names", "Model,Demo\nRate,10\nOperator,Ada\n",
         "{x},{a}", ""),
    Case("doubtful names", "Model,Demo\nRate,10\nauthor,Ada\n", "{x},{a}",
         "author|Ada", warning="line 3 was read as the header row"),
    Case("one column", repeat("key{i},{j}", 150) + "volts\n", "{a}", "volts"),
    Case("repeated labels", repeat("key{i},{j}", 150) + "room,temp\n",
         "{room},{a}", "room|temp"),
    Case("distinct labels", repeat("key{i}: {j}", 150) + "name,a,b\n",
         "{who},{a},{b}", "name|a|b"),
    Case("text", "name,room\n", "{who},{room}", "name|room"),
    Case("text below comments", repeat("# note {i}", 150) + "name,room\n",
         "{who},{room}", "name|room"),
    Case("text below settings", repeat("key{i}: {j}", 150) + "name,room\n",
         "{who},{room}", "name|room"),
    Case("text that turns numeric", "id,value\n" + table("{who},{room}", 50),
         "{i},{a}", "id|value", kept=50),
    Case("no header", "", "{x},{a}", ""),
    Case("null rows first", "a,b\n" + ",\n" * 3 + "NA,NA\n" * 150, "{a},{b}",
         "a|b", kept=153, repeated=3),
    Case("null rows without names", ",\nNA,NA\n,1.5\n", "{a},{b}", "", kept=3,
         repeated=1),
    Case("null values first", "time,temp\n" + table("{t},", 50), "{t},{a}",
         "time|temp", kept=50),
    Case("errors first", "time,temp\n" + table("{t},warming up", 50),
         "{t},{a}", "time|temp", kept=50),
    Case("restart", "x,y\n1.0,2.0\nx,y\n", "{a},{b}", "x|y", kept=2, repeated=1),
    Case("rows above the names", table("{t},{a}", 2) + "time,temp\n", "{t},{a}",
         "", kept=3, repeated=1, warning="line 3 resembles a header row"),
    Case("word among the first values", "v\n1.5\n\n2.5\nhuh\n", "{a}", "v",
         kept=4),
    Case("word after an integer", "v\n0\nhuh\n", "{a}", "v", kept=2),
    Case("message below one name", "v\nwarming up\n", "{a}", "warming up",
         warning="line 2 was read as the header row"),
    Case("status first", "x,y\n" + "offline,offline\n" * 2, "{a},{b}", "x|y",
         kept=2),
    Case("status second", "x,y\n1.5,2.5\noffline,offline\n", "{a},{b}", "x|y",
         kept=2),
    Case("comments that fit by chance", "* Upload Time = Jun 13\n"
         "* Local time was used here\n" + repeat("* cal {i} = {j}", 5)
         + "#  <!-- spare channel two -->\n# <Sensor/>\n*END*\n",
         "{i:>11}{a:>11}{b:>11}{n:>11}{a:>11}", ""),
    Case("comment above indented rows", "# x y z w\n",
         "{i:>9}{a:>9}{b:>9}{n:>9}", "x|y|z|w"),
    Case("list of names", "// Fields\nField1 :  Depth (m)\nField2 :  Speed\n"
         "// Data\n", "{a}\t{b}", "Depth (m)|Speed", is_listed=True),
    Case("list in comments", "* Probe\n# name 0 = scan: Count\n"
         "# name 1 = prM: Pressure, raw [db]\n# name 2 = t90\n"
         + repeat("# span {i} = 1, {j}", 200) + "*END*\n",
         "{i:>11}{a:>11}{b:>11}", "scan|prM|t90", is_listed=True),
    Case("list split at spaces", "Survey\nColumn 1: n\nColumn 2: air temp\n"
         "Column 3: rh\nColumn 4: gate\n", "{i} {a} {b} {n}",
         "n|air temp|rh|gate", is_listed=True),
    Case("list of too many names", repeat("# Field{i}: v{i}", 3), "{a},{b}", ""),
    Case("label", "Site: Mill\nColumns: time,temp,hum\n", "{t},{a},{b}",
         "time|temp|hum"),
    Case("label in the first line", "Fields: time,temp\n", "{t},{a}", "time|temp"),
    Case("label in a comment", "#Version: 1.0\n#Fields: stamp temp hum\n",
         "{iso} {a} {b}", "stamp|temp|hum"),
    Case("label and a spare cell", "<Run>\nType=2\nDefinition=Point #, E(V), I(A), 0\n",
         "{i},{a},{x}", "Point #|E(V)|I(A)"),
    Case("label among channel settings", "Start: 2025-06-13 00:00:00 GMT\n\n"
         "Serial:,ab,ab\nName:,Motion,Light\n\nRate:,10,10\nMode:,Sum,Mean\n"
         "Bins:,0,0\n\n", "{t},{i},{n}", "|Motion|Light"),
    Case("label below the names", "Rig 4\ntime,ch1,ch2\nName:,Oven,Room\n",
         "{t},{a},{b}", "time|ch1|ch2"),
    Case("borehole log", "~Curve\nDEPT.M : depth\nGR.API : gamma\nRHO.K : mass\n"
         "~A DEPT GR RHO\n", "{i:>9}{a:>9}{b:>9}", "DEPT|GR|RHO"),
    Case("times in settings", "Start: 2025-06-13 00:00:00\n"
         "End: 2025-06-14 00:00:00\nRate,1,1\n", "{t},{a},{n}", ""),
    Case("section below the names", "[Columns]\ntime,temp\n[Data]\n", "{t},{a}",
         "time|temp"),
    Case("title that fits by chance", "Data of the well.\n"
         + repeat("  Gain of input {i}    =on", 12) + "[Data]\n60\n",
         "{t}     {a}     {b}", ""),
    Case("qualifiers below the names", "取得\n\n,北,北,北\n年月日時,気温,気温,気温\n"
         ",,品質,番号\n", "{t},{a},{n},{n}", "年月日時"),
]
LONG_CASES = [
    Case("long comments", repeat("* setting {i} = {j}, checked", 9000)
         + "time;temp\n", "{t};{k}", "time|temp"),
    Case("long settings", repeat("setting {i},{j}", 9000) + "time,temp\n",
         "{t},{a}", "time|temp"),
    Case("long settings above spaces", repeat("setting_{i}={j}", 9000)
         + "x  y\n", "{x}  {a}", "x|y"),
]


class Runner:
    def __init__(self, build: str, directory: str) -> None:
        self.qres = str(pathlib.Path(build, "qres").resolve())
        self.directory = pathlib.Path(directory)

    def run(self, *words: str, data: bytes = b"") -> tuple[bytes, str]:
        done = subprocess.run([self.qres, *words], cwd=self.directory,
                              input=data, capture_output=True, check=False)
        assert done.returncode == 0, done.stderr.decode()
        return done.stdout, done.stderr.decode()

    def expect(self, case: Case, rows: int) -> None:
        info = json.loads(self.run("info", "--json", "x.qres")[0])[0]
        columns = info["columns"][:-1]
        names = case.names.split("|") if case.names else []
        found = [column["name"] for column in columns]
        assert bool(info["header_line"]) == bool(names and not case.is_listed), found
        assert names or found[0] == "c0", found
        # Trailing named columns without cells may or may not be listed.
        assert found[:len(names)] == [
            name or f"c{i}" for i, name in enumerate(names)], found
        above = case.top.count("\n") - case.kept
        assert info["lines_above_rows"] == above, info["lines_above_rows"]
        assert info["rows"] == rows, info["rows"]
        units = "|".join(column.get("unit") or "" for column in columns)
        assert units == case.units or not case.units, units

    def compress(self, case: Case, ending: str, pack: bool = False) -> None:
        text = case.top + table(case.row, case.rows)
        data = text.replace("\n", ending).encode()
        _, errors = self.run("compress", "-qf", "-", "-o", "x.qres",
                             data=gzip.compress(data) if pack else data)
        assert case.warning in errors if case.warning else not errors, errors
        self.expect(case, case.rows + case.kept - case.repeated)
        assert self.run("decompress", "-q", "x.qres", "-o", "-")[0] == data

    def combine(self, case: Case) -> None:
        """The second file has a longer preamble with other values."""
        top = "Exported by Ada\n" + case.top.replace("/06/13", "/06/14")
        (self.directory / "a").write_text(case.top + table(case.row, case.rows))
        (self.directory / "b").write_text(
            top + table(case.row, case.rows, case.rows))
        self.run("compress", "-qf", "a", "-o", "x.qres")
        self.run("append", "-q", "x.qres", "b")
        self.expect(case, 2 * case.rows)
        self.run("compress", "-qf", "--join", "a", "b", "-o", "x.qres")
        self.expect(case, 2 * case.rows)


def check_metadata(runner: Runner) -> None:
    top = ('# rate = 10 Hz\n# a remark, no setting\nSite: Mühle\n"Serial","07",\n'
           "Probe,10,1\n\n")
    text = top + "time,temp,hum\n,°C,%\n" + table("{t},{a},{b}", 9)
    packed, _ = runner.run("compress", "-q", "-", data=text.encode("cp1252"))
    info = json.loads(runner.run("info", "--json", "-", data=packed)[0])[0]
    assert info["preamble"]["text"] == top + ",°C,%\n", info["preamble"]
    assert [(one["key"], one["value"]) for one in info["preamble"]["settings"]
            ] == [("rate", "10 Hz"), ("Site", "Mühle"), ("Serial", "07"),
                  ("Probe", "10,1")], info["preamble"]
    assert [column["unit"] for column in info["columns"]] == ["", "°C", "%", ""]
    shown = runner.run("info", "-", data=packed)[0].decode()
    assert "  Probe,10,1\n  ... and 1 more;" in shown, shown


def check_options(runner: Runner) -> None:
    """--header and --skip count the lines of space-delimited text."""
    text = repeat("{i} {j}", 9000) + "1 2 3\n9 9 9\n" + table("{i}  {a}  {b}", 20)
    runner.run("compress", "-qf", "--header", "9001", "--skip", "9002", "-",
               "-o", "x.qres", data=text.encode())
    runner.expect(Case("", "\n" * 9002, "", "1|2|3"), 20)


def check_sections(runner: Runner) -> None:
    """A later table adds its own columns, and does not replace the first."""
    top = "Report,,,\nOwner:,Ada,,\nkind,start,low,high\n"
    text = (top + table("{room},{t},{a},{b}", 9) + ",,,\nEpochs,,,\n"
            "line,count,when,level\n,,,\n" + table("{i},{n},{t},{a}", 60))
    packed, _ = runner.run("compress", "-q", "-", data=text.encode())
    lines = runner.run("cat", "--jsonl", "-", data=packed)[0].splitlines()
    first, last = json.loads(lines[0]), json.loads(lines[-1])
    assert (len(lines), first["kind"], first["line"]) == (69, "hall", None), first
    assert (last["kind"], last["line"]) == (None, 59), last
    top = "TAG\tCV\nREST\tTABLE\n\tPt\tT\tVf\n\t#\ts\tV\n"
    text = (top + table("\t{i}\t{x}\t{a}", 40) + repeat("K{i}\tINT\t{j}", 40)
            + "\tPt\tT\tVf\tIm\n\t#\ts\tV\tA\n"
            + table("\t{i}\t{x}\t{a}\t{b}", 9))
    packed, _ = runner.run("compress", "-q", "-", data=text.encode())
    info = json.loads(runner.run("info", "--json", "-", data=packed)[0])[0]
    assert (info["header_line"], info["lines_above_rows"]) == (3, 4), info


def check_other_list(runner: Runner) -> None:
    """Rows are not stored below the names of another list."""
    for row in ("{a},{b}", "{a:>9}{b:>9}"):
        for name, order in (("a", "xy"), ("b", "yx")):
            top = "* Probe\n# name 0 = {}\n# name 1 = {}\n*END*\n".format(*order)
            (runner.directory / name).write_text(top + table(row, ROWS))
        runner.run("compress", "-qf", "a", "-o", "x.qres")
        for words in (["append", "x.qres"], ["append", "--join", "x.qres"],
                      ["compress", "-fo", "x.qres", "--join", "a"]):
            done = subprocess.run([runner.qres, *words, "b"], cwd=runner.directory,
                                  capture_output=True, check=False)
            assert done.returncode != 0, words
            assert row != "{a},{b}" or b"lists other columns" in done.stderr, done
            runner.expect(Case("", top, "", "x|y", is_listed=True), ROWS)


def check_limit(runner: Runner) -> None:
    text = repeat("# remark {i}", 50000) + "x,y\n1,2\n"
    packed, errors = runner.run("compress", "-q", "-", data=text.encode())
    assert "preamble limit of 512 KiB" in errors, errors
    assert runner.run("decompress", "-q", "-", data=packed)[0] == text.encode()


def main() -> int:
    failures = 0
    with tempfile.TemporaryDirectory() as directory:
        runner = Runner(sys.argv[1], directory)
        for index, case in enumerate(CASES + LONG_CASES):
            if sys.argv[2:] and case.name not in sys.argv[2:]:
                continue
            step = "LF"
            try:
                runner.compress(case, "\n")
                step = "CR or CRLF, gzip"
                runner.compress(case, "\r\n" if index % 4 else "\r", pack=True)
                step = "append and join"
                if case.top and not case.kept and not case.warning:
                    runner.combine(case)
            except AssertionError as error:
                print(f"{case.name} ({step}): {error!r}")
                failures += 1
        for check in (check_metadata, check_options, check_sections,
                      check_other_list, check_limit):
            check(runner)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
