// An account at certificate authorities: its orders, and the certificates that it keeps on disk and renews.
//
// This file loads a large X.509 library, so it is imported only on demand.

import { createPrivateKey, type KeyObject } from 'node:crypto'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { readForSetting } from '../../../base/io/setting-file.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import { createSession, type Session } from '../../../edge/acme/acme-session.ts'
import {
  CertificateManager,
  type CertificateManagerOptions,
  type EarlierOrder,
  type StartOrder,
  type StoredCertificate,
} from '../../../edge/acme/certificate-manager.ts'
import { openAcmeTransport } from '../../../edge/acme/io/acme-http-client.ts'
import { thumbprint } from '../../../edge/acme/jws.ts'
import { type RenewalProposal, requestProposal } from '../../../edge/acme/renewal.ts'
import { createKey, keyMatches, parseCertificate } from '../../../edge/acme/x509.ts'
import type { EdgeContext } from '../../edge-context.ts'
import { type EncryptedFiles, openEncryptedFiles, type Seal } from '../../io/encrypted-files.ts'
import type { Pause } from '../authority-pause.ts'
import { AcmeOrders, type OrdersOptions } from './acme-order-journal.ts'
import { readTrustFile } from './certificate-files.ts'
import { ExposedKeys } from './exposed-keys.ts'

export type CertificateContext = Omit<EdgeContext, 'onReload'>

interface AccountOptions extends Pick<OrdersOptions, 'prepare' | 'types' | 'dns'> {
  readonly seal: Seal | undefined
  /** Whether this is a test restore, which shares the account and its rate limits with the original. */
  readonly mayBeTestRestore?: (() => boolean) | undefined
}

interface ManagedHosts
  extends Pick<
    CertificateManagerOptions,
    'isServed' | 'isOfPartner' | 'obtain' | 'hostsToOrderAhead' | 'challenge'
  > {
  /** Whether another edge has the host's first certificate, which ends the backoff after a failed order. */
  readonly isIssuedElsewhere?: (host: string) => Promise<boolean>
  /** Whether DNS has dropped an edge since an order failed. */
  readonly hasLostEdge?: (host: string) => boolean
  readonly onStored?: (certificate: StoredCertificate) => void
  readonly onRemoved?: (host: string) => Promise<void>
  /** Called at each renewal check. */
  readonly onCheck?: () => void
}

/** Timeout of one order at one authority. */
export const orderMs = 120_000
const accountName = 'account'

class TestRestoreFault extends Fault {
  constructor() {
    super(
      'certificate/refused',
      'a test restore orders and revokes no certificate until it replaces its original',
    )
  }
}

export class AcmeAccount {
  readonly #context: CertificateContext
  readonly #options: AccountOptions
  /** The account and the certificates. */
  readonly #files: EncryptedFiles
  /** Unfinished orders. */
  readonly #journal: EncryptedFiles
  #sessions: ReadonlyMap<string, Session> = new Map()
  #orders: AcmeOrders | undefined

  constructor(context: CertificateContext, options: AccountOptions) {
    const folder = join(context.folder, 'certificates')
    this.#context = context
    this.#options = options
    this.#files = openEncryptedFiles(folder, options.seal, context.log)
    this.#journal = openEncryptedFiles(join(folder, 'orders'), options.seal, context.log)
  }

  /** Returns the manager of the certificates, which renews them until the end. Throws Fault `config/unreadable`. */
  async manage({
    onStored,
    onRemoved,
    onCheck,
    isIssuedElsewhere,
    hasLostEdge,
    ...hosts
  }: ManagedHosts): Promise<CertificateManager> {
    const { settings, meter, log, stack } = this.#context
    const manager = new CertificateManager({
      ...hosts,
      meter,
      random: realRandom,
      now: realClock.now,
      calendarNow: Date.now,
      after: realClock.after,
      isCauseGone: async (host, old) =>
        (old === undefined && (await isIssuedElsewhere?.(host))) ||
        hasLostEdge?.(host) ||
        this.#orders!.isCauseGone(host),
      // A change of the delegation also ends a test restore.
      waitsForDns: error =>
        error instanceof TestRestoreFault || (isFault(error) && error.details?.['awaitsDns'] === true),
      proposalFor: certificate => this.#proposalFor(certificate),
      store: async certificate => {
        onStored?.(certificate)
        await this.#store(certificate)
      },
      remove: async host => {
        await this.#remove(host)
        await onRemoved?.(host)
      },
      onFailed: (host, error) => log.warn({ host, what: error.message }, 'getting a certificate failed'),
      get ordersPerHourMax() {
        return settings['certificates.ordersPerHour']
      },
      get handshakeWaitMs() {
        return settings['certificates.handshakeWaitMs']
      },
    })
    const { certificates, attempts } = await this.#open()
    manager.restore(certificates, attempts)
    const check = async (): Promise<void> => {
      manager.reconcile()
      onCheck?.()
      void this.#retryRefusedAccounts().catch(logBug)
    }
    const logBug = (err: unknown): void => log.error({ err }, 'checking certificates failed because of a bug')
    stack.defer(startInterval(() => settings['certificates.checkIntervalMs'], check, logBug))
    void this.#bindExternalAccounts().catch(logBug)
    return manager
  }

  /** Faults: `certificate/refused`, `net/unreachable`, `config/unreadable`. */
  async order(
    host: string,
    old: StoredCertificate | undefined,
    begin: StartOrder,
  ): Promise<StoredCertificate> {
    this.#refuseInTestRestore()
    const certificate = currentCertificate(host, await this.#orders!.obtain(host, old?.certId, begin))
    this.#context.log.info({ host }, 'a certificate was issued')
    return certificate
  }

  caaNames(): Promise<string[][]> {
    return this.#orders!.caaNames()
  }

  outageOf(host: string): Promise<string | undefined> {
    return this.#orders!.outageOf(host)
  }

  /** Returns the answers of the authorities that refuse the account. */
  refusals(): string[] {
    return [...this.#sessions.values()].flatMap(session => session.accountRefusal() ?? [])
  }

  /** Does not wait for the first order: the key may expire within days, and a visitor would wait for a refusal. */
  async #bindExternalAccounts(): Promise<void> {
    if (this.#options.mayBeTestRestore?.()) return
    const bind = async (session: Session): Promise<void> => {
      if (await session.requiresExternalAccount()) await session.register()
    }
    const others = [...this.#sessions].filter(([url]) => url !== usualAuthority)
    await Promise.all(others.map(([, session]) => bind(session).catch(withoutFault)))
  }

  async #retryRefusedAccounts(): Promise<void> {
    const refused = [...this.#sessions.values()].filter(session => session.accountRefusal() !== undefined)
    await Promise.all(refused.map(session => session.register().catch(withoutFault)))
  }

  /** `refusal` says why another edge has no certificate. Fault `state/unwritten`. */
  adoptPause(host: string, refusal: Fault): Promise<void> {
    return this.#orders!.adoptPause(host, refusal)
  }

  pauseOf(host: string): Pause | undefined {
    return this.#orders?.pauseOf(host)
  }

  /** Fault `config/unreadable`. */
  openExposedKeys(manager: CertificateManager): Promise<ExposedKeys> {
    const { folder, log } = this.#context
    const files = openEncryptedFiles(join(folder, 'certificates', 'exposed'), this.#options.seal, log)
    return ExposedKeys.open({ manager, files, revoke: certificate => this.#revoke(certificate) })
  }

  #refuseInTestRestore(): void {
    if (this.#options.mayBeTestRestore?.()) throw new TestRestoreFault()
  }

  /** Asks the authorities in turn, because only the issuer knows the certificate. */
  async #revoke(certificate: Certificate): Promise<void> {
    this.#refuseInTestRestore()
    const failures: string[] = []
    for (const session of this.#sessions.values()) {
      try {
        return await session.revoke(certificate)
      } catch (error) {
        if (!isFault(error)) throw error
        failures.push(error.message)
      }
    }
    throw new Fault('certificate/refused', failures.join('; '))
  }

  /** Loads the account, which the first start creates, and returns certificates and orders of earlier runs. */
  async #open(): Promise<{ certificates: readonly StoredCertificate[]; attempts: readonly EarlierOrder[] }> {
    const { settings, log, stack } = this.#context
    const stored = await this.#files.read()
    const accountKey = await this.#account(stored.get(accountName))
    const trustFile = settings['certificates.trustFile']
    const authorities =
      trustFile === ''
        ? undefined
        : await readForSetting('certificates.trustFile', () => readTrustFile(trustFile))
    const transport = openAcmeTransport(authorities === undefined ? {} : { authorities })
    stack.defer(() => transport.close())
    const contact = settings['certificates.contact']
    const [kid, hmacKey] = settings['certificates.externalAccount'].split(':')
    this.#sessions = new Map(
      settings['certificates.authority'].split(',').map(directoryUrl => [
        directoryUrl,
        createSession({
          directoryUrl,
          accountKey,
          send: transport.request,
          contact: contact === '' ? [] : [contact],
          ...(kid && hmacKey && { external: { kid, hmacKey } }),
          now: Date.now,
        }),
      ]),
    )
    this.#orders = new AcmeOrders({
      sessions: this.#sessions,
      journal: this.#journal,
      thumbprint: thumbprint(accountKey),
      totalMs: orderMs,
      prepare: this.#options.prepare,
      types: this.#options.types,
      dns: this.#options.dns,
    })
    const found: StoredCertificate[] = []
    for (const [host, value] of stored) {
      if (host === accountName) continue
      try {
        found.push(parseStored(host, value))
      } catch (error) {
        log.warn({ host, what: String(error) }, 'a stored certificate is ignored')
      }
    }
    return { certificates: found, attempts: await this.#orders.open() }
  }

  /** Asks the authorities in turn when the certificate should be renewed. */
  async #proposalFor({ certId }: StoredCertificate): Promise<RenewalProposal | undefined> {
    for (const session of this.#sessions.values()) {
      const proposal = await requestProposal(session, certId, Date.now)
      if (proposal !== undefined) return proposal
    }
    return undefined
  }

  /** Stores a certificate and ends its order in the journal. Faults: `config/unreadable`. */
  async #store({ host, chain, key }: StoredCertificate): Promise<void> {
    await this.#files.write(host, { chain, key })
    await this.#orders!.stored(host)
  }

  /** Never rejects. */
  async #remove(host: string): Promise<void> {
    try {
      await this.#files.remove(host)
      await this.#orders!.remove(host)
    } catch (error) {
      this.#context.log.warn({ host, what: `${error}` }, 'removing a certificate failed')
    }
  }

  async #account(stored: unknown): Promise<KeyObject> {
    const known = (stored as { key?: unknown } | undefined)?.key
    if (typeof known === 'string') return createPrivateKey(known)
    const key = await createKey()
    await this.#files.write(accountName, { key })
    return createPrivateKey(key)
  }
}

/** Requires a certificate for `host` with its key. Fault `certificate/refused`. */
function parseStored(host: string, value: unknown): StoredCertificate {
  const { chain, key } = value as { chain: string; key: string }
  const { names, notBefore, notAfter, certId } = parseCertificate(`${chain}`)
  if (!names.includes(host) || !keyMatches(`${chain}`, `${key}`))
    throw new Fault('certificate/refused', `the certificate is not for ${host} or does not match its key`)
  return { host, chain, key, notBefore, notAfter, certId }
}

/** A new certificate must not be expired. Stored ones may only seem so, until a wrong clock is corrected. */
export function currentCertificate(host: string, value: unknown): StoredCertificate {
  const certificate = parseStored(host, value)
  if (certificate.notAfter > Date.now()) return certificate
  const end = new Date(certificate.notAfter).toISOString()
  throw new Fault('certificate/refused', `a certificate for ${certificate.host} that expired ${end}`, {
    hint: 'If it was issued just now, correct the clock of this machine.',
  })
}
