
# addon.dockerfile: the stage that make_addon.sh appends to the container recipe.
FROM recorder AS addon
ARG DEBIAN_FRONTEND=noninteractive
# Only root can read the options and /ssl. The servers run as other users.
USER 0:0
RUN apt-get update \
    && apt-get install -y --no-install-recommends jq nginx \
    && rm -rf /var/lib/apt/lists/*
COPY packaging/home_assistant/ingress.conf /usr/local/etc/
COPY packaging/home_assistant/addon-* /usr/local/bin/
RUN chmod 755 /usr/local/bin/addon-* && chmod 644 /usr/local/etc/ingress.conf
ENV QRES_STATE=/data/state.live
HEALTHCHECK --timeout=15s --start-period=5m CMD ["sh", "-c", \
    "qresd-health && curl -fsS --unix-socket /run/ingress/health localhost || exit 1"]
ENTRYPOINT ["tini", "--", "addon-start"]
