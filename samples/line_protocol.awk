# line_protocol.awk: prints stations.csv as InfluxDB line protocol.
# Its rows are hourly from 1 March 2016; their times are taken as UTC.
# With -v start=SECONDS, they begin at that Unix time instead.
BEGIN {
    FS = ","
    if (start == "")
        start = 1456790400
}
NR == 1 {
    split($0, names)
    next
}
{
    for (i = 2; i <= NF; i++)
        if ($i != "")
            printf "air,station=%s temp=%s %d\n", names[i], $i, start + 3600 * (NR - 2)
}
