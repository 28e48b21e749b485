// The owner's permissions for the keys that register services.
//
// The wallet signs once for each site, and the permission is kept beside the key. After that, leases can be renewed
// without the passphrase of the wallet.

import { join } from 'node:path'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { ownName } from '../../../client/publish/point-name.ts'
import { openSession, type SessionOptions } from '../../../client/publish/publication-session.ts'
import type { Identity } from '../../../overlay/io/identity.ts'
import { type Admission, admissionText } from '../service/discovery-admission.ts'
import { openMachineKey } from './machine-key.ts'
import { serviceFolder } from './settings-folder.ts'

/** Long enough for an unattended machine, yet a lost machine's permission expires. */
const admissionMs = 180 * 24 * 3_600_000

export interface ServiceKey {
  readonly identity: Identity
  /** The kept permission for a site, if it lasts until `untilAt`. */
  kept(site: string, untilAt: number): Promise<Admission | undefined>
  /** Has the wallet sign a new permission, and stores it. Faults of `admitKey`. */
  admit(site: string, options: SessionOptions): Promise<Admission>
}

/**
 * Asks the wallet to admit `key` (a peer id) for the services of a site. Registers a free name. Faults of `openSession`
 * and `ownName`.
 */
export async function admitKey(site: string, key: string, options: SessionOptions): Promise<Admission> {
  await using session = await openSession(options, site)
  const { account, confirm, steps } = session
  await ownName(account, site, undefined, confirm, steps, { action: 'services' })
  const untilAt = Date.now() + admissionMs
  const signature = await account.wallet.sign(admissionText(site, key, untilAt))
  return { untilAt, signature: signature.toLowerCase() }
}

/** Permissions for `network` (its suffix). Faults: state/broken, config/unreadable. */
export async function openServiceKey(network: string): Promise<ServiceKey> {
  const folder = serviceFolder()
  const identity = await openMachineKey()
  const fileOf = (site: string): string => join(folder, `${site}.${network}.json`)
  return {
    identity,
    async kept(site, untilAt) {
      const kept = (await readJson(fileOf(site))) as (Admission & { key: string }) | undefined
      return kept?.key === identity.id && kept.untilAt > untilAt
        ? { untilAt: kept.untilAt, signature: kept.signature }
        : undefined
    },
    async admit(site, options) {
      const admission = await admitKey(site, identity.id, options)
      const text = JSON.stringify({ version: 1, key: identity.id, ...admission }, null, 2)
      await writeWhole(fileOf(site), `${text}\n`, { folder: 0o700, file: 0o600 })
      return admission
    },
  }
}
