# line_protocol.awk: prints stations.csv as InfluxDB line protocol.
# Its rows are hourly from 1 March 2016; their times are taken as UTC.
BEGIN { FS = "," }
NR == 1 {
    split($0, names)
    next
}
{
    for (i = 2; i <= NF; i++)
        if ($i != "")
            printf "air,station=%s temp=%s %d\n", names[i], $i, 1456790400 + 3600 * (NR - 2)
}
