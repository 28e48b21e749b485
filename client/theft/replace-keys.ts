// Replaces the keys that a removed server had, as far as the network can. Each run continues the previous one.

import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { allSites, tlsKeysRoot } from '../../registry-contract/signed/upload-grant.ts'
import { tlsKeyApi } from '../../services/certificates/api.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { fromLogs } from '../domains/list-domains.ts'
import type { SigningChoices } from '../domains/prepare-signing.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { createSteps } from '../operations/progress.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { type ListedInvitation, requireAdministrator } from '../team/members.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Exposure, isSignedByEdges, readExposure } from './exposure.ts'
import { tasksAfterTheft } from './exposure-sentences.ts'
import { blockedBy, type KeyOutcome } from './key-outcome.ts'
import { type AskAllEdges, replaceTlsKeys } from './replace-tls-keys.ts'
import { replaceZoneKey } from './replace-zone-key.ts'

export interface ReplaceKeysRequest extends SignedRequest, Pick<SigningChoices, 'keyPassphrase'> {
  /** Name or account of a removed edge; by default, the one that was removed last. */
  readonly server?: string | undefined
}

export interface ReplacedKeys {
  readonly server: string
  readonly outcomes: readonly KeyOutcome[]
  readonly exposure: Exposure
  /** What people must do, the most urgent first. */
  readonly tasks: readonly string[]
}

const grantMs = 10 * 60_000
/** An edge works for 20 s on one request. */
const timeoutMs = 40_000

/**
 * Needs consent from `ask`. A key that could not be replaced is reported as an outcome, not thrown. Faults:
 * access/denied, input/invalid, input/declined, chain/*.
 */
export function replaceKeys(request: ReplaceKeysRequest): Promise<ReplacedKeys> {
  return withWallet(request, async (chain, wallet) => {
    const list = await requireAdministrator(chain, wallet.address)
    const team = (await readTeam(chain.rpc, chain.addresses))!
    const server = findRemovedServer(team.people, request.server)
    const invitations = list.invitations.filter(
      ({ key }) =>
        !team.people.history.some(
          one => one.kind === 'opened' && one.key === key && one.block > server.block,
        ),
    )
    const details = [
      `This replaces the keys that ${server.name} had. Sites stay online.`,
      'The edges replace each certificate from an ACME authority, and then revoke the old one.',
      'Each domain that the edges sign gets a new zone-signing key.',
      ...invitations.map(({ id, role }) => `The invitation ${id} (${role}) is revoked.`),
    ]
    if (!(await request.ask?.({ kind: 'consent', details, text: 'Continue?' })))
      throw new Fault('input/declined', 'Nothing was changed.')

    const { step } = createSteps(request.onProgress)
    const outcomes: KeyOutcome[] = []
    for (const one of invitations)
      outcomes.push(await revoke(chain, wallet, one).catch(blockedBy('invitation', one.id)))
    const authorities = new Set<string>()
    const tls = await step('asking the edges to replace their TLS keys', async () =>
      replaceTlsKeys(await openEdges(chain, wallet, authorities), server.block),
    ).catch(error => [blockedBy('tls', 'all hosts')(error)])
    outcomes.push(...tls)

    const network = { ...request.network, edges: await edgesInRegistry(chain) }
    const { found, unread } = await fromLogs(chain, team.claims(), async log => [log].filter(isSignedByEdges))
    for (const log of found) {
      const replaced = replaceZoneKey({ ...request, network }, log, server.removedAt)
      outcomes.push(await replaced.catch(blockedBy('zone', log.id.domain)))
    }
    for (const subject of unread)
      outcomes.push({ kind: 'zone', subject, state: 'blocked', text: 'no edge answers with its records' })
    const exposure = await readExposure(chain, wallet, team, server)
    return { server: server.name, outcomes, exposure, tasks: tasksAfterTheft(exposure, authorities) }
  })
}

/** Fault input/invalid. */
export function findRemovedServer(roster: Roster, typed: string | undefined) {
  const removed = roster.history.flatMap(event => {
    if (event.kind !== 'removed' || !roster.member(event.account)?.isEdge) return []
    const { account, block, at = Date.now() } = event
    // The time of a block is rounded down to a second.
    return { account, block, name: nameOf(roster, account), removedAt: at + 999 }
  })
  const found = removed.findLast(
    one => typed === undefined || one.name === typed || one.account === typed.toLowerCase(),
  )
  if (found !== undefined) return found
  const what =
    typed === undefined
      ? 'no server was removed'
      : `${JSON.stringify(typed.slice(0, 80))} is not a removed server`
  const names = removed.map(({ name }) => name).join(', ')
  throw new Fault('input/invalid', what, {
    meaning: 'A server that is still a member would get the new keys too.',
    hint: `Run \`inxt network remove ADDRESS\` first${names && `, or name one of ${names}`}.`,
  })
}

async function revoke(chain: OpenChain, wallet: Wallet, { id, key }: ListedInvitation): Promise<KeyOutcome> {
  await new Members(chain.reader, chain.addresses).revoke(wallet, key)
  return {
    kind: 'invitation',
    subject: id,
    state: 'done',
    text: 'revoked; `inxt network invite` creates a new one',
  }
}

/** Adds the kinds of authority that the edges use to `authorities`. */
async function openEdges(chain: OpenChain, wallet: Wallet, authorities: Set<string>): Promise<AskAllEdges> {
  const channel = await PrivateEdges.open(chain)
  const edges = (await edgesInRegistry(chain)).map(edge => channel.encrypted(edge))
  return async body => {
    const terms = { name: allSites, root: tlsKeysRoot, untilAt: Date.now() + grantMs, holder: channel.holder }
    const authorization = await signedGrant(wallet, terms)
    const asked = edges.map(edge =>
      (body === undefined
        ? callEdge(edge, tlsKeyApi.list, { authorization })
        : callEdge(edge, tlsKeyApi.replace, { authorization, body, timeoutMs })
      ).catch(cause => {
        if (!isFault(cause) || cause.code === 'access/denied') throw cause
        throw new Fault('net/unreachable', `${edge.address} does not take part: ${cause.message}`, {
          cause,
          hint: 'It would serve revoked certificates, so start, upgrade or remove it first.',
        })
      }),
    )
    const lists = await Promise.all(asked)
    for (const { authority } of lists) authorities.add(authority)
    return lists
  }
}
