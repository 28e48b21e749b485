// Describes a request to an Ethereum endpoint or a beacon node that got no response.

import { Fault } from '../../base/fault.ts'
import { isUntrustedCertificate } from '../../base/untrusted-certificate.ts'

/** `server` begins the sentence. `cause` replaces an error whose text may contain a key. */
export function requestFault(server: string, error: NodeJS.ErrnoException, cause: Error = error): Fault {
  const fault = (what: string, hint?: string) =>
    new Fault('chain/unreachable', `${server} ${what}.`, { cause, hint })
  if (isUntrustedCertificate(error))
    return fault(
      `has an untrusted certificate (${error.code})`,
      'For a private authority, set NODE_EXTRA_CA_CERTS to its root certificate, also under sudo and in the service.',
    )
  if (/^(ERR_TLS_)?CERT_/.test(error.code ?? ''))
    return fault(
      `has an invalid certificate (${error.code})`,
      'Check its URL, and the clock of this machine.',
    )
  return fault('does not answer')
}
