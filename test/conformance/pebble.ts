// Pebble, the ACME server for tests, on loopback. It resolves names through our own DNS server.
//
// It rejects nonces at random and shuffles what it may, to find clients that only work by chance. The ports that it
// connects to for validation can be chosen, so no privilege is needed.

import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { freePorts, temporaryFolder } from '../harness/place.ts'
import { ran, until } from '../harness/processes.ts'

export interface Pebble {
  readonly directoryUrl: string
  /** The CA of Pebble's own HTTPS endpoint, in PEM. */
  readonly authorities: string
  /** A proxy in front of Pebble can use the certificate and key of Pebble's HTTPS address too. */
  readonly own: { readonly certificateFile: string; readonly keyFile: string }
  /** Pebble validates HTTP-01 at this port of 127.0.0.1, and TLS-ALPN-01 at the next. */
  readonly httpPort: number
  readonly tlsPort: number
  /** Pebble's name server listens at this UDP port of 127.0.0.1. */
  readonly dnsPort: number
  /** Returns the root, in PEM, of the certificates that Pebble issues. */
  root(): Promise<string>
  /** Returns what Pebble knows of the certificate with this hexadecimal serial number. */
  statusOf(serial: string): Promise<{ Status: string; Reason?: number }>
  /** Kills Pebble, as a failure of its machine would. */
  stop(): Promise<void>
}

export interface PebbleOptions {
  /** Percentage of nonces to reject. */
  readonly badNonces: number
  /** Lifetime of issued certificates. */
  readonly validityS?: number
  /** Extra lines for the zone `example.test`. */
  readonly records?: string
  /** Pebble sends its queries for DNS-01 challenges to this address, as if their names were delegated. */
  readonly challengeServer?: { readonly address: string; readonly port: number }
}

/** `example.test` and all names below it have the address 127.0.0.1. */
export async function startPebble(options: PebbleOptions, stack: AsyncDisposableStack): Promise<Pebble> {
  const folder = await temporaryFolder('pebble', stack)
  const [listen, manage, httpPort, tlsPort] = (await freePorts(4)) as [number, number, number, number]
  const { certificate, key } = await selfSigned(folder)
  const dnsPort = await serveNames(options.records ?? '', stack)
  const { challengeServer } = options
  const resolverPort =
    challengeServer === undefined ? dnsPort : await relayQueries(dnsPort, challengeServer, stack)
  const config = {
    listenAddress: `127.0.0.1:${listen}`,
    managementListenAddress: `127.0.0.1:${manage}`,
    certificate: certificate.file,
    privateKey: key,
    httpPort,
    tlsPort,
    externalAccountBindingRequired: false,
    certificateValidityPeriod: options.validityS ?? 7_776_000,
  }
  const file = join(folder, 'pebble.json')
  await writeFile(file, JSON.stringify({ pebble: config }))
  const env = {
    ...process.env,
    PEBBLE_VA_NOSLEEP: '1',
    PEBBLE_WFE_NONCEREJECT: `${options.badNonces}`,
    // Pebble still reuses one authorization in a hundred.
    PEBBLE_AUTHZREUSE: '0',
  }
  const words = ['-config', file, '-strict', '-dnsserver', `127.0.0.1:${resolverPort}`]
  const child = spawn('pebble', words, { env, stdio: 'ignore' })
  const ended = once(child, 'exit')
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
  }
  stack.defer(stop)
  const directoryUrl = `https://127.0.0.1:${listen}/dir`
  await until('pebble answers', 60_000, async () => {
    const { code } = await ran('curl', ['-sS', '--cacert', certificate.file, directoryUrl])
    return code === 0 || undefined
  })
  const own = { certificateFile: certificate.file, keyFile: key }
  const read = async (path: string): Promise<string> =>
    (await ran('curl', ['-sS', '--cacert', certificate.file, `https://127.0.0.1:${manage}${path}`])).stdout
  const root = () => read('/roots/0')
  const statusOf = async (serial: string) => JSON.parse(await read(`/cert-status-by-serial/${serial}`))
  return {
    directoryUrl,
    authorities: certificate.text,
    own,
    httpPort,
    tlsPort,
    dnsPort,
    root,
    statusOf,
    stop,
  }
}

/** Pebble follows no delegation itself. Returns the port of the relay. */
async function relayQueries(
  dnsPort: number,
  challengeServer: NonNullable<PebbleOptions['challengeServer']>,
  stack: AsyncDisposableStack,
): Promise<number> {
  const relay = stack.use(createSocket('udp4'))
  relay.on('message', (query, client) => {
    const { address, port } = query.includes('_acme-challenge')
      ? challengeServer
      : { address: '127.0.0.1', port: dnsPort }
    const socket = stack.use(createSocket('udp4'))
    socket.once('message', answer => relay.send(answer, client.port, client.address))
    socket.send(query, port, address)
  })
  await once(relay.bind(0, '127.0.0.1'), 'listening')
  return relay.address().port
}

async function serveNames(records: string, stack: AsyncDisposableStack): Promise<number> {
  const apex = parseName('example.test')
  const text = `$ORIGIN example.test.
@ 0 SOA ns hostmaster 1 3600 600 86400 0
@ 0 NS ns
ns 0 A 127.0.0.1
@ 0 A 127.0.0.1
*  0 A 127.0.0.1
${records}`
  const zones = [createZone(readZone(text, apex).records, apex)]
  const respond = createResponder({
    suffixes: [],
    zones: () => zones,
    names: { site: () => undefined, serial: () => 0 },
    edges: { near: () => [], servers: () => [] },
    meter: createMeter(),
  })
  const log = { info() {}, warn() {}, error() {}, debug() {} } as never
  const listening = await serveUdp({ address: '127.0.0.1', port: 0, respond, meter: createMeter(), log })
  stack.defer(() => listening.close())
  return listening.port
}

async function selfSigned(
  folder: string,
): Promise<{ certificate: { file: string; text: string }; key: string }> {
  const [key, file] = [join(folder, 'key.pem'), join(folder, 'cert.pem')]
  const subject = ['-subj', '/CN=pebble', '-addext', 'subjectAltName=IP:127.0.0.1']
  const { code, stderr } = await ran('openssl', [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-days',
    '2',
    ...subject,
    '-keyout',
    key,
    '-out',
    file,
  ])
  if (code !== 0) throw new Error(`openssl: ${stderr}`)
  return { certificate: { file, text: await readFile(file, 'utf8') }, key }
}
