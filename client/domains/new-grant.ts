// The grant for a new key of a domain, whose secret is random or comes from another DNS provider.

import { randomBytes } from 'node:crypto'
import { Fault } from '../../base/fault.ts'
import type { Grant } from '../../resolver/changes/change.ts'
import { keyAuthor, tsigIdentityOf, tsigKeyOf } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admitted, recipientsOf, sealSecret } from './give-secrets.ts'

const secretBytes = 32

/** Seals the secret for `edges`, if there are any. Faults: input/invalid, name/invalid, net/unreachable. */
export async function newGrant(
  session: DomainSession,
  rights: Pick<Grant, 'name' | 'names' | 'types'>,
  edges: Admitted | undefined,
  imported?: TsigKey,
): Promise<{ grant: Grant; secret: Uint8Array }> {
  const { domain, zone } = session
  const secret = imported?.secret ?? randomBytes(secretBytes)
  const textOf = (name: Name): string => nameText(name).slice(0, -1)
  const tsig = imported && { name: textOf(imported.name), algorithm: textOf(imported.algorithm) }
  const recipients = edges === undefined ? [] : await recipientsOf(await session.chain(), domain, edges)
  const grant = {
    ...sealSecret(zone.log.id, keyAuthor(secret).by, secret, recipients),
    ...rights,
    ...(tsig && { tsig }),
  }
  tsigKeyOf(tsigIdentityOf(grant, domain), secret)
  requireNew(zone.log, grant)
  return { grant, secret }
}

/** Fault input/invalid if the log has the name or the secret already. */
export function requireNew({ keys, changes, id: { domain } }: ChangeLog, grant: Grant): void {
  const { name } = tsigIdentityOf(grant, domain)
  const same = keys.find(key => key.name === grant.name || tsigIdentityOf(key, domain).name === name)
  if (same !== undefined)
    throw new Fault(
      'input/invalid',
      `${domain} has a key ${same.name}${same.name === grant.name ? '' : ` with the TSIG name ${name}`} already`,
      { hint: 'Choose another name, or revoke it.' },
    )
  // Only the first grant of a secret counts, and a revocation is final.
  const earlier = changes.find(change => change.grant?.id === grant.id)?.grant
  if (earlier !== undefined)
    throw new Fault('input/invalid', `${domain} has used this secret before, for the key ${earlier.name}`, {
      hint: 'Create a new key at the other provider.',
    })
}
