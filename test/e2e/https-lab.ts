// HTTPS for the move of a domain: an ACME server that edges take for a public one, the old web server, and a visitor.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import type { Namespace } from '../conformance/namespace.ts'
import type { Launch } from '../harness/launcher.ts'
import { until } from '../harness/processes.ts'
import { type DomainLab, privateRoot, providerAddress } from './domain-lab.ts'

export const authorityAddress = '50.1.1.2'
export const authorityUrl = `https://${authorityAddress}:14000/dir`
/** The CA's own resolver. The visitors' resolver may deny a new name from cached NSEC records (RFC 8198). */
export const authorityResolver = '10.0.0.3'
export const webHost = 'shop.example.com'

/** Starts Pebble and the old web server, and returns what edges need to use Pebble. */
export async function startHttps(namespace: Namespace): Promise<Launch> {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout own.key -out own.pem'
  const names = `-subj /CN=lab -addext subjectAltName=IP:${authorityAddress},DNS:${webHost}`
  assert.equal((await namespace.run('openssl', `req -x509 -days 2 ${key} ${names}`.split(' '))).code, 0)
  const web = `s_server -quiet -www -accept ${providerAddress}:443 -cert own.pem -key own.key`
  await namespace.start('old-web', 'openssl', web.split(' '))
  const pebble = {
    listenAddress: `${authorityAddress}:14001`,
    managementListenAddress: `${authorityAddress}:15000`,
    certificate: 'own.pem',
    privateKey: 'own.key',
    httpPort: 80,
    tlsPort: 443,
  }
  const file = await namespace.file('pebble.json', JSON.stringify({ pebble }))
  const words = ['PEBBLE_VA_NOSLEEP=1', 'pebble', '-config', file, '-dnsserver', `${authorityResolver}:53`]
  await namespace.start('pebble', 'env', words)
  // The proxy adds the name by which CAA records refer to the authority.
  await namespace.run('sh', ['-c', 'cp own.pem pebble.pem && cp own.key pebble.key'])
  const proxy = join(import.meta.dirname, '..', 'conformance', 'acme-proxy.ts')
  await namespace.start('acme-proxy', process.execPath, [
    proxy,
    namespace.folder,
    '14000',
    '14001',
    authorityAddress,
  ])
  const root = `https://${authorityAddress}:15000/roots/0`
  const fetch = 'curl -sS --cacert own.pem'
  const trust = `${fetch} ${authorityUrl} && ${fetch} ${root} >roots.pem && cat own.pem >>roots.pem`
  await until(
    'the authority',
    60_000,
    async () => (await namespace.run('sh', ['-c', trust])).code === 0 || undefined,
  )
  return {
    env: { NODE_EXTRA_CA_CERTS: join(namespace.folder, 'own.pem') },
    set: [`certificates.authority=${authorityUrl}`, `domains.roots=${privateRoot}`],
  }
}

/** Requests the page twice a second, as the resolver directs it, and verifies each certificate. */
export class HttpsVisitor {
  readonly failures: string[] = []
  /** The servers at these addresses have sent the page. */
  readonly servers = new Set<string>()
  readonly #stop = new AbortController()
  readonly #running: Promise<void>

  constructor(lab: DomainLab) {
    this.#running = this.#read(lab.namespace, this.#stop.signal)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #read(namespace: Namespace, signal: AbortSignal): Promise<void> {
    const words = `-fsS --noproxy * --max-time 30 --cacert roots.pem -o /dev/null -w %{remote_ip} https://${webHost}/`
    while (!signal.aborted) {
      const { code, stdout, stderr } = await namespace.run('curl', words.split(' '))
      if (code === 0) this.servers.add(stdout)
      else this.failures.push(`${stdout}: ${stderr}`)
      await delay(500, signal)
    }
  }
}
