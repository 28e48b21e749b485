// A certificate authority for one machine: for the devnet, and for the gateway on a personal computer.
//
// It is created once per data folder, so that the user has to trust it once. It can only issue certificates for the
// suffixes of this network and for loopback addresses (RFC 5280 §4.2.1.10), so a stolen key cannot impersonate other
// sites. A certificate is created when its name is first requested, cached, and valid for three months.

import { ClockHistory } from '../../../base/clock-history.ts'
import type { Log } from '../../../base/io/log.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import { dayMs } from '../../../base/time-units.ts'
import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import * as x509 from '@peculiar/x509'
import { LRUCache } from 'lru-cache'
import type { Clock } from '../../../base/io/clock.ts'
import { writeWhole } from '../../../base/io/file.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import { algorithm, createKeys, keyPem } from '../../acme/x509.ts'
import type { Certificates } from '../../tls/certificate-source.ts'
import { faultOfLocalRoot } from './check-local-root.ts'

export interface LocalAuthorityOptions {
  /** Folder of the root: `local-authority.pem` (to be trusted) and `local-authority.key`. */
  readonly folder: string
  /** Suffixes that it may issue certificates for, such as 'inxt'; lower case. */
  readonly suffixes: readonly string[]
  /** Names and loopback addresses of the certificate for clients that connect to an address and so send no name. */
  readonly ownNames: readonly [string, ...string[]]
  readonly clock: Clock
  /** Source of the dates in certificates. Defaults to `clock`. */
  readonly clockHistory?: ClockHistory
  readonly log?: Pick<Log, 'warn'>
  /** Whether a name is served. Others are rejected before a key is created. */
  readonly serves: (name: string) => boolean
}

export interface LocalAuthority extends Certificates {
  /** PEM of the root. */
  readonly root: string
  /** Whether the name constraints of the root have this suffix. A root from an earlier start may lack it. */
  permits(suffix: string): boolean
}

const rootDays = 3650
/** Running time for which a jump of the clock cannot replace the root, which browsers trust. */
const rootWaitMs = 30 * dayMs
const leafDays = 90
/** Scanners warn of a certificate that expires sooner. */
const renewDays = 60
/** A certificate takes about 2 KiB, and a few milliseconds to create. */
const leavesMax = 256
/** Allows for clocks that differ. */
const backdateMs = 60 * 60 * 1000
const nameConstraintsId = '2.5.29.30'

interface Root {
  readonly certificate: x509.X509Certificate
  readonly keys: webcrypto.CryptoKeyPair
}

/** Fault state/broken. */
export async function openLocalAuthority(options: LocalAuthorityOptions): Promise<LocalAuthority> {
  const fault = faultOfLocalRoot(options.folder)
  if (fault !== undefined) throw fault
  x509.cryptoProvider.set(webcrypto)
  const { clock, clockHistory = new ClockHistory(clock.now, clock.now), ownNames, suffixes, serves } = options
  const root = await readRoot(options, clockHistory.dateForAge(rootWaitMs))
  const leaves = new LRUCache<string, { certificate: Promise<Certificate>; untilAt: number }>({
    max: leavesMax,
  })
  const certificateFor = (names: readonly [string, ...string[]]): Promise<Certificate> => {
    const now = clock.now()
    const key = `${clockHistory.jumpCount()} ${names}`
    const cached = leaves.get(key)
    if (cached !== undefined && cached.untilAt > now) return cached.certificate
    const certificate = createLeaf(root, names, clockHistory.date())
    leaves.set(key, { certificate, untilAt: now + (leafDays - renewDays) * dayMs })
    return certificate
  }
  const isAllowed = (name: string): boolean =>
    suffixes.some(suffix => isWithinDomain(name, suffix)) || ownNames.includes(name)
  return {
    root: pemOf(root),
    permits(suffix) {
      const constraints = root.certificate.getExtension(nameConstraintsId)
      return constraints === null || Buffer.from(constraints.value).includes(dnsName(suffix))
    },
    find(serverName) {
      if (serverName === undefined) return certificateFor(ownNames)
      return isAllowed(serverName) && serves(serverName) ? certificateFor([serverName]) : undefined
    },
  }
}

async function readRoot(
  { folder, suffixes, clock, log }: LocalAuthorityOptions,
  date: number,
): Promise<Root> {
  const certificateFile = join(folder, 'local-authority.pem')
  const keyFile = join(folder, 'local-authority.key')
  try {
    const [certificate, key] = await Promise.all([
      readFile(certificateFile, 'utf8'),
      readFile(keyFile, 'utf8'),
    ])
    const root = await rootOf(certificate, key)
    if (root.certificate.notAfter.getTime() > date + leafDays * dayMs) return root
    log?.warn({ file: certificateFile }, 'replacing the expiring local root: browsers must trust the new one')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
  const root = await createRoot(suffixes, clock.now())
  await writeWhole(keyFile, await keyPem(root.keys), { file: 0o600 })
  await writeWhole(certificateFile, pemOf(root), { file: 0o644 })
  return root
}

/** Without its final newline, the file would spoil a bundle that `cat` makes. */
const pemOf = ({ certificate }: Root): string => `${certificate.toString('pem')}\n`

async function rootOf(certificatePem: string, key: string): Promise<Root> {
  const certificate = new x509.X509Certificate(certificatePem)
  const der = x509.PemConverter.decodeFirst(key)
  const privateKey = await webcrypto.subtle.importKey('pkcs8', der, algorithm, true, ['sign'])
  const publicKey = await certificate.publicKey.export(algorithm, ['verify'])
  return { certificate, keys: { privateKey, publicKey } as webcrypto.CryptoKeyPair }
}

async function createRoot(suffixes: readonly string[], now: number): Promise<Root> {
  const keys = await createKeys()
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=INXT local authority',
    notBefore: new Date(now - backdateMs),
    notAfter: new Date(now + rootDays * dayMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      new x509.Extension(nameConstraintsId, true, nameConstraints([...suffixes, 'localhost'])),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate, keys }
}

async function createLeaf(
  root: Root,
  names: readonly [string, ...string[]],
  date: number,
): Promise<Certificate> {
  const keys = await createKeys()
  const certificate = await x509.X509CertificateGenerator.create({
    // Clients only check the names below. OpenSSL would apply the name constraints to an address as common name, and
    // reject it.
    subject: 'O=INXT edge',
    issuer: root.certificate.subject,
    notBefore: new Date(Math.max(date - backdateMs, root.certificate.notBefore.getTime())),
    notAfter: new Date(date + leafDays * dayMs),
    signingAlgorithm: algorithm,
    publicKey: keys.publicKey,
    signingKey: root.keys.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        names.map(name => ({ type: isIP(name) === 0 ? ('dns' as const) : ('ip' as const), value: name })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(root.keys.publicKey),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { chain: certificate.toString('pem'), key: await keyPem(keys) }
}

function wrap(tag: number, content: Buffer): Buffer {
  const { length } = content
  // X.690 §8.1.3: a length above 127 follows the number of its octets.
  const octets = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length]
  return Buffer.concat([Buffer.from([tag, ...octets]), content])
}

const dnsName = (name: string): Buffer => wrap(0x82, Buffer.from(name, 'latin1'))

/** `permittedSubtrees` of these names and of 127.0.0.0/8, in DER. */
function nameConstraints(names: readonly string[]): Uint8Array<ArrayBuffer> {
  const loopback = wrap(0x87, Buffer.from([127, 0, 0, 0, 255, 0, 0, 0]))
  const subtrees = [...names.map(dnsName), loopback].map(base => wrap(0x30, base))
  return Uint8Array.from(wrap(0x30, wrap(0xa0, Buffer.concat(subtrees))))
}
