#!/bin/sh
# Creates the files of connection-strings.json in the current directory.
set -eu
create() {
  name=$1
  shift
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$name.key" -out "$name.pem" "$@"
}
create ca -addext keyUsage=keyCertSign
create own -CA ca.pem -CAkey ca.key -addext subjectAltName=DNS:localhost
printf ' pass word \r\nsecond line\n' >password
printf '\357\273\277\n from-file \r\nsecond-line\n' >api-key
openssl x509 -in ca.pem -outform der -out ca.der
openssl x509 -in own.pem -outform der -out own.der
openssl pkcs8 -topk8 -in own.key -passout 'pass: pass word ' -out encrypted.key
openssl pkcs12 -export -in own.pem -inkey own.key -passout 'pass: pass word ' -out own.pfx
openssl pkcs12 -export -in own.pem -inkey own.key -passout pass: -out open.pfx
cat own.pem own.key >combined.pem
printf '%s%s' "$(cat ca.pem)" "$(cat own.pem)" >reversed.pem
