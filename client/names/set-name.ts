// Sets the fields of a name on chain, without an upload.

import { Fault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { type Call, zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { edgesInRegistry, requireStored } from '../edges/registry-from-edges.ts'
import { edgeReports } from '../edges/status.ts'
import { keepEncrypted } from '../encryption/keep-encrypted.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { leavePartners } from '../publish/leave-partners.ts'
import { cidOf } from '../publish/point-name.ts'
import { keepProtection } from '../rules/keep-protection.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { requireAddress } from '../wallet/parse-address.ts'
import type { Step } from '../wallet/send-steps.ts'
import { type ChangedName, changeName, type NameSession, requireHolder } from './change-name.ts'
import { hashOf } from './parse-contenthash.ts'

/** `none` removes a value. */
export interface SetNameRequest extends SiteRequest {
  /** The CID of the site. */
  readonly content?: string
  /** The CID of its zone file. */
  readonly zone?: string
  /** Account allowed to change the content. */
  readonly delegate?: string
  /** Account allowed to change the zone. */
  readonly zoneDelegate?: string
  /** Does not check that an edge stores the content. */
  readonly force?: boolean
  /** Allow public content to replace an encrypted site. */
  readonly makePublic?: boolean
}

/** Sends one transaction for each given value. Faults: input/invalid, content/*, name/*, wallet/*. */
export function setName(request: SetNameRequest): Promise<ChangedName> {
  const { content, zone, delegate, zoneDelegate } = request
  const set = async (session: NameSession) => {
    await requireHolder(session)
    const { calls } = session.registrar
    const { label } = session.name
    const steps: Step[] = []
    const add = (what: string, value: string, call: Call): unknown =>
      steps.push({ what: `set ${what}`, done: `${what} is ${value}`, call })
    if (content !== undefined) {
      const contenthash = hashOf(content, '--content')
      if (!request.force) await requireServed(session.chain, contenthash)
      const cid = cidOf(contenthash)
      if (cid !== undefined) {
        const next = {
          name: label,
          version: parseCid(cid),
          makePublic: request.makePublic,
          publisher: session.wallet.address,
        }
        const { chain } = session
        const edges = await edgesInRegistry(chain)
        await keepEncrypted(chain, edges, next)
        const name = { label, contenthash: (await session.registrar.record(label)).contenthash }
        await keepProtection(request, { chain, edges, name, next: next.version })
        if (chain.addresses.builtIn !== undefined && session.wallet.print === undefined) {
          const reports = await edgeReports({ edges })
          await leavePartners({ name: label, root: cid, wallet: session.wallet, reports }, request.onWarning)
        }
      }
      add('content', content, await calls.setContenthash(label, contenthash))
    }
    if (zone !== undefined) add('zone', zone, await calls.setZonehash(label, hashOf(zone, '--zone')))
    const addressOf = (text: string): string =>
      text === 'none' ? zeroAddress : requireAddress(text, 'an address or none')
    if (delegate !== undefined) add('delegate', delegate, await calls.setDelegate(label, addressOf(delegate)))
    if (zoneDelegate !== undefined)
      add('zone delegate', zoneDelegate, await calls.setZoneDelegate(label, addressOf(zoneDelegate)))
    if (steps.length === 0) {
      throw new Fault('input/invalid', 'There is nothing to set.', {
        hint: 'Give --content, --zone, --delegate or --zone-delegate; `none` removes the value.',
      })
    }
    return session.send(steps)
  }
  return changeName(request, set, { changesAccess: delegate !== undefined })
}

/** A name that points to content without an edge would show an error page. */
export async function requireServed(chain: OpenChain, contenthash: string): Promise<void> {
  const root = cidOf(contenthash)
  if (root !== undefined) await requireStored(chain, root)
}
