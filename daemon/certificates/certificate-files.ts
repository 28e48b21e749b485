// A certificate in two PEM files, which another program renews while the edge runs.
//
// Certificate tools write the chain and the key one after the other. While the two do not match, the old certificate
// stays in use.

import { isFault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import { watchFiles } from '../../base/io/file-watcher.ts'
import type { Log } from '../../base/io/log.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { onReloadSignal } from '../io/shutdown-signal.ts'

/** Paths of PEM files. */
export interface CertificateFiles {
  readonly chainFile: string
  readonly keyFile: string
}

/** Throws Fault `config/unreadable`. */
export async function readCertificate({ chainFile, keyFile }: CertificateFiles): Promise<Certificate> {
  const [chain, key] = await Promise.all([readTextFile(chainFile), readTextFile(keyFile)])
  return { chain: chain!, key: key! }
}

export interface FollowedCertificate extends Disposable {
  /** Call it when `files` returns other paths. */
  renew(): void
}

/** Renews the certificate of `listeners` when a file changes, and on SIGHUP, until disposed. */
export async function followCertificate(
  files: () => CertificateFiles,
  listeners: Iterable<{ renew(certificate: Certificate): void }>,
  log: Log,
): Promise<FollowedCertificate> {
  const renew = async (): Promise<void> => {
    try {
      const certificate = await readCertificate(files())
      for (const one of listeners) one.renew(certificate)
      log.info('the TLS certificate was reloaded')
    } catch (error) {
      if (isFault(error)) log.warn({ why: error.message }, 'the TLS certificate was not renewed')
      else log.error({ err: error }, 'renewing the TLS certificate failed because of a bug')
    }
  }
  const reload = (): void => void renew()
  const watching = await watchFiles(() => Object.values(files()), reload, log)
  const ignoreSignal = onReloadSignal(reload)
  return {
    renew: reload,
    [Symbol.dispose]() {
      ignoreSignal()
      watching[Symbol.dispose]()
    },
  }
}
