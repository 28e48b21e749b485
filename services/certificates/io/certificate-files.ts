// A certificate in two PEM files, which another program renews while the edge runs.
//
// Certificate tools write the chain and the key one after the other. While the two do not match, the old certificate
// stays in use.

import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { fileLimits, readTextFile } from '../../../base/io/file.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import type { Log } from '../../../base/io/log.ts'
import { onReloadSignal } from '../../../base/io/shutdown-signal.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'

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

/** Returns the error of an empty file, which a tool may fill later. Faults: config/unreadable, config/invalid. */
export async function checkChainFile(file: string): Promise<string[]> {
  const cert = await readTextFile(file)
  if (cert === '') return [`${file}: the file is empty`]
  if (!isAccepted({ cert }))
    throw new Fault('config/invalid', `${file}: is not a usable PEM certificate chain`)
  return []
}

/** Like `checkChainFile`. The key is compared with the certificate only if that is valid. */
export async function checkKeyFile({ keyFile, chainFile }: CertificateFiles): Promise<string[]> {
  const key = await readTextFile(keyFile)
  if (key === '') return [`${keyFile}: the file is empty`]
  if (!isAccepted({ key }))
    throw new Fault('config/invalid', `${keyFile}: is not a PEM private key without a passphrase`)
  const cert = await readTextFile(chainFile).catch(withoutFault)
  if (cert && isAccepted({ cert }) && !isAccepted({ cert, key }))
    throw new Fault(
      'config/invalid',
      `${keyFile}: the key does not belong to the certificate in ${chainFile}`,
    )
  return []
}

function isAccepted(options: SecureContextOptions): boolean {
  try {
    createSecureContext(options)
    return true
  } catch {
    return false
  }
}

/** Returns the PEM roots that verify an ACME server. Fault config/unreadable. */
export function readTrustFile(file: string): Promise<string> {
  return readTextFile(file, fileLimits.json)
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
      // OpenSSL would take an empty file for no certificate, and every handshake would fail.
      const [empty] = [...(await checkChainFile(files().chainFile)), ...(await checkKeyFile(files()))]
      if (empty !== undefined) throw new Fault('config/invalid', empty)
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
