# The three nodes of compose.yaml with TLS, for clients and among themselves. First a certificate, from the root of the repository:
#   openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=shoal -addext subjectAltName=DNS:localhost,IP:127.0.0.1,DNS:shoal \
#     -keyout deploy/secrets/shoal-key -out deploy/secrets/shoal-certificate && chmod a+r deploy/secrets/shoal-key
#   docker compose -f deploy/compose.yaml -f deploy/compose.tls.yaml up --build
#   redis-cli --tls --cacert deploy/secrets/shoal-certificate -a "$(cat deploy/secrets/shoal-password)" -p 6381 ping
x-tls: &tls
  environment:
    SHOAL_PORT: "0"
    SHOAL_TLS_PORT: "6379"
    SHOAL_TLS_CERT_FILE: /run/secrets/shoal-certificate
    SHOAL_TLS_KEY_FILE: /run/secrets/shoal-key
    SHOAL_TLS_CA_CERT_FILE: /run/secrets/shoal-certificate
    SHOAL_TLS_AUTH_CLIENTS: "no"
    SHOAL_TLS_CLUSTER: "yes"
    SHOAL_SENTINEL_TLS: "yes" # its clients get IP addresses, so they must verify the server name shoal
    SHOAL_TLS: "yes" # for shoal ring and shoal ping in the container
    SHOAL_CACERT: /run/secrets/shoal-certificate
  secrets: [shoal-certificate, shoal-key]

services:
  a: *tls
  b: *tls
  c: *tls

secrets:
  shoal-certificate:
    file: secrets/shoal-certificate
  shoal-key:
    file: secrets/shoal-key
