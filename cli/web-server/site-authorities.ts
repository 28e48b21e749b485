// Checks that an edge in front of a web server will accept the certificates of its sites.

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect, createSecureContext, getCACertificates, type SecureContext } from 'node:tls'
import { Fault } from '../../base/fault.ts'
import { originAddress } from '../../config/web-server.ts'

const answerMs = 10_000

/**
 * Returns the root certificate of each host whose authority only this machine trusts. The web server must listen on
 * all addresses. Fault config/invalid.
 */
export async function findPrivateAuthorities(hosts: readonly string[]): Promise<Map<string, string>> {
  const usual = createSecureContext()
  const system = createSecureContext({ ca: getCACertificates('system') })
  const roots = new Map<string, string>()
  for (const host of hosts) {
    if (await rootOf(host, usual).catch(() => undefined)) continue
    const root = await rootOf(host, system).catch(({ message }: Error) => {
      throw new Fault('config/invalid', `https://${host} fails on this machine: ${message.split(';')[0]}`, {
        meaning: 'An edge in front could not reach this site. Nothing was changed.',
        hint:
          'Start nginx, and give the site a valid certificate with its whole chain. Add a private authority with ' +
          'update-ca-certificates. Or put the edge behind nginx.',
      })
    })
    roots.set(host, root)
  }
  return roots
}

async function rootOf(servername: string, secureContext: SecureContext): Promise<string> {
  const socket = connect({ host: originAddress, port: 443, servername, secureContext })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(answerMs) })
    let certificate = socket.getPeerCertificate(true)
    // A root is its own issuer.
    while (certificate.issuerCertificate && certificate.issuerCertificate !== certificate)
      certificate = certificate.issuerCertificate
    return new X509Certificate(certificate.raw).toString().trim()
  } finally {
    socket.destroy()
  }
}
