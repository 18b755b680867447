# Plenum for CronJobs, the agent, the monitor and the web UI. See docs/reference/kubernetes.md#the-container-image.
FROM node:26.15.1-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build \
    && npm prune --omit=dev --ignore-scripts \
    && mkdir /opt/plenum \
    && cp -a bin dist node_modules package.json LICENSE /opt/plenum/ \
    && chmod -R a+rX,go-w /opt/plenum

FROM node:26.15.1-bookworm-slim
COPY --from=build /opt/plenum /opt/plenum
RUN ln -s /opt/plenum/bin/plenum.js /usr/local/bin/plenum
# Any user ID can write there, and it is the only folder that a read-only container needs a volume for.
ENV HOME=/tmp
WORKDIR /hub
# Kubernetes can check runAsNonRoot only against a number.
USER 1000:1000
# No shell is in between, so signals reach Plenum.
ENTRYPOINT ["plenum"]
CMD ["--help"]
