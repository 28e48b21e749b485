// The world around the network, at one address: the root zone, Pebble as the authority, and an origin.
//
// As a program, this file runs the origin, and a proxy that adds renewal windows (RFC 9773) to Pebble. After SIGUSR2,
// the proxy proposes to renew every certificate that exists by then.

import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { startProxy } from '../../test/conformance/acme-proxy.ts'
import { startInxt } from '../../test/harness/launcher.ts'
import { outputOf, ran, type Started, startProcess } from '../../test/harness/processes.ts'

export const suffix = 'cdn.example.org'
export const edgeAddresses = ['203.0.113.1', '203.0.113.2'] as const
export const outsideAddress = '203.0.113.9'
const [proxyPort, pebblePort] = [14000, 14001]
export const authorityUrl = `https://${outsideAddress}:${proxyPort}/dir`
/** Edges renew no certificate in the first fiftieth of its validity, and unasked after two thirds. */
const validityS = 3000

export const authorityFiles = (folder: string) => ({
  certificateFile: join(folder, 'authority.pem'),
  keyFile: join(folder, 'authority.key'),
})

/** Delegates the suffix and `domains` to the edges. Returns the process of this file. */
export async function startOutside(
  folder: string,
  domains: readonly string[],
  stack: AsyncDisposableStack,
): Promise<Started> {
  for (const address of [...edgeAddresses, outsideAddress])
    outputOf(await ran('ip', ['address', 'add', `${address}/32`, 'dev', 'lo']))
  const [a, b] = [`a.ns.${suffix}.`, `b.ns.${suffix}.`]
  const zone = [
    '$TTL 300\n. SOA a.root. owner.root. 1 3600 600 1209600 5\n. NS a.root.',
    `a.root. A ${outsideAddress}\n${a} A ${edgeAddresses[0]}\n${b} A ${edgeAddresses[1]}`,
    ...[suffix, ...domains].map(domain => `${domain}. NS ${a}\n${domain}. NS ${b}`),
  ]
  const [zoneFile, configFile] = [join(folder, 'root.zone'), join(folder, 'pebble.json')]
  await writeFile(zoneFile, `${zone.join('\n')}\n`)
  const root = stack.use(startInxt(['serve', 'dns', `.=${zoneFile}`, '--dns', `${outsideAddress}:53`]))

  const { certificateFile, keyFile } = authorityFiles(folder)
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=authority'
  const names = ['-addext', `subjectAltName=IP:${outsideAddress}`]
  outputOf(
    await ran('openssl', [...request.split(' '), ...names, '-keyout', keyFile, '-out', certificateFile]),
  )
  const pebble = {
    listenAddress: `${outsideAddress}:${pebblePort}`,
    certificate: certificateFile,
    privateKey: keyFile,
    httpPort: 80,
    tlsPort: 443,
    certificateValidityPeriod: validityS,
  }
  await writeFile(configFile, JSON.stringify({ pebble }))
  const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' }
  const words = ['pebble', '-config', configFile, '-dnsserver', `${edgeAddresses[0]}:53`]
  const authority = stack.use(startProcess(words, { env }))
  const own = stack.use(startProcess([process.execPath, import.meta.filename, folder]))
  await Promise.all([root.printed(/^ready/m), authority.printed(/Listening/), own.printed(/ready/)])
  return own
}

if (import.meta.main) {
  const known = new Set<string>()
  let due = new Set<string>()
  process.on('SIGUSR2', () => (due = new Set(known)))
  const renewalInfo = (certId: string) => {
    known.add(certId)
    if (!due.has(certId)) return { status: 404, body: '' }
    const start = new Date(0).toISOString()
    return { status: 200, body: JSON.stringify({ suggestedWindow: { start, end: start } }) }
  }
  const proxy = { address: outsideAddress, port: proxyPort, pebblePort, renewalInfo, onRequest() {} }
  await startProxy({ ...proxy, ...authorityFiles(process.argv[2]!) }, new AsyncDisposableStack())
  createServer((_, response) => response.end('origin')).listen(80, outsideAddress, () => console.log('ready'))
}
