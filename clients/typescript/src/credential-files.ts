import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { TlsOptions } from './options';

/** Returns the first line that is not empty. */
export function apiKeyOf(file: Buffer): string {
  return textOf(file).trim().split(/[\r\n]/)[0]!.trim();
}

/** Converts TLS files in the formats that the .NET client accepts. */
export function tlsOptionsOf({ ca, cert, key, password }: Record<'ca' | 'cert' | 'key' | 'password', Buffer | undefined>): TlsOptions | undefined {
  if (!cert && (key || password)) throw new TypeError('TlsKey and TlsPasswordFile in the connection string require TlsCertificate');
  const trust = ca && { ca: certificatesOf(ca, 'TlsCa').join('') };
  if (!cert) return trust;

  const passphrase = password ? textOf(password).split('\n')[0]!.replace(/\r+$/, '') : '';
  if (isPfx(cert)) {
    explained('TlsPasswordFile does not decrypt the PFX file of TlsCertificate, or Node.js does not support that file', () => createSecureContext({ pfx: cert, passphrase }));
    return { ...trust, pfx: cert, passphrase };
  }

  const chain = certificatesOf(cert, 'TlsCertificate');
  const pem = /-----BEGIN ([A-Z ]*PRIVATE KEY)-----.+?-----END \1-----/s.exec(textOf(key ?? cert))?.[0];
  if (!pem) throw new TypeError('the connection string names no private key; set TlsKey to a PEM file');
  const privateKey = explained('TlsPasswordFile does not decrypt the private key, or the key is corrupt', () => createPrivateKey({ key: pem, passphrase }));
  const own = chain.find((one) => one.checkPrivateKey(privateKey));
  if (!own) throw new TypeError('the private key does not match TlsCertificate');
  return { ...trust, cert: [own, ...chain.filter((one) => one !== own)].join(''), key: privateKey.export({ type: 'pkcs8', format: 'pem' }) };
}

function textOf(file: Buffer): string {
  const mark = file.toString('hex', 0, 2);
  return new TextDecoder({ fffe: 'utf-16le', feff: 'utf-16be' }[mark] ?? 'utf-8').decode(file);
}

/** A PFX file is an ASN.1 sequence whose first element is the version 3. */
function isPfx(file: Buffer): boolean {
  return /^30(80|81.{2}|82.{4}|83.{6})020103/.test(file.toString('hex', 0, 8));
}

function certificatesOf(file: Buffer, setting: string): X509Certificate[] {
  const encoded = textOf(file).match(/-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----.+?-----END \1-----/gs) ?? [file];
  return explained(`the file of ${setting} in the connection string contains no valid certificate`, () => encoded.map((one) => new X509Certificate(one)));
}

function explained<T>(problem: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw new TypeError(problem, { cause });
  }
}
