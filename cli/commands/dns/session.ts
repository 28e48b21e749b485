// What the commands for the records of a domain share: the zone at the edges, who signs, and how a change is reported.
//
// With a key file, a command needs no wallet, and the chain only to check the signatures of a team.

import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { heldClaim } from '../../../client/domains/held-claim.ts'
import { authorOf, readOwners, unclaimed } from '../../../client/domains/open-zone.ts'
import { type ChangeResult, type Edit, RemoteZone } from '../../../client/domains/remote-zone.ts'
import { aliasWarnings, zoneWarnings } from '../../../client/domains/zone-warnings.ts'
import { addressesOf, type Network } from '../../../client/network-profile.ts'
import { listClaims } from '../../../client/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../../registry-contract/names/domain-claims.ts'
import type { LogId, Write } from '../../../resolver/changes/change.ts'
import { type Author, keyAuthor, keyStatement } from '../../../resolver/changes/change-key.ts'
import { Draft, differenceLines } from '../../../resolver/changes/draft.ts'
import { entriesBeyond, type RecordSet } from '../../../resolver/changes/record-sets.ts'
import type { TsigKey } from '../../../resolver/transfer/tsig.ts'
import { parseTsigKeys } from '../../../resolver/transfer/tsig-key-file.ts'
import { type AccountOptions, findEdges, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, printWarning, quiet, type Terminal } from '../../terminal.ts'

export interface DnsOptions extends AccountOptions {
  readonly key?: string
  readonly dryRun?: boolean
  readonly copies?: number
  readonly json: boolean
}

export interface Session extends AsyncDisposable {
  readonly domain: string
  readonly network: Network
  readonly zone: RemoteZone
  readonly terminal: Terminal
  /** It is undefined unless the command has a key file. */
  readonly key: TsigKey | undefined
  chain(): Promise<OpenChain>
  wallet(): Promise<Wallet>
  author(): Promise<Author>
  /** Returns the claim and the name of its site. Fault input/invalid after a release. */
  claim(): Promise<{ claim: ClaimEntry; label: string | undefined }>
}

/** Edges see a claim with the next block. */
const claimMs = 30_000

/** Faults: input/invalid without a claim, config/*, chain/*, and those of `RemoteZone.open`. */
export async function openSession(typed: string, options: DnsOptions): Promise<Session> {
  const domain = requireDomain(typed)
  const file = options.key === undefined ? undefined : await readKeyFile(options.key, domain)
  const network = await findEdges(options)
  await using stack = new AsyncDisposableStack()
  let opened: Promise<OpenChain> | undefined
  let unlocked: Promise<Wallet> | undefined
  stack.defer(async () => (await opened?.catch(() => undefined))?.[Symbol.asyncDispose]())
  const chain = (): Promise<OpenChain> => (opened ??= openChainFor(options))
  const wallet = async (): Promise<Wallet> => (unlocked ??= (await chain()).openWallet())
  const addresses = await addressesOf(network)
  const claims = file === undefined ? await listClaims(await chain(), domain) : undefined
  const claimant = async (): Promise<string> => {
    if (claims!.length === 0) throw unclaimed(domain)
    if (claims!.length === 1) return claims![0]!.claim.owner
    // Anybody can claim a domain, so the wallet decides between several claims.
    const { address } = await wallet()
    const held = await heldClaim(await chain(), claims!, address, network.edges)
    if (held === undefined) throw unclaimed(domain, address)
    return held.claim.owner
  }
  const owner = file?.owner ?? (await claimant())
  const id = { network: networkIdOf(addresses), domain, owner }
  const zone = await RemoteZone.open(id, network.edges, {
    claimMs: file === undefined ? claimMs : 0,
    copies: options.copies,
    readOwners: async () => readOwners(await chain(), { name: domain, owner }),
  })
  const claim: Session['claim'] = async () => {
    const found = (claims ?? (await listClaims(await chain(), domain))).find(one => one.claim.owner === owner)
    if (found === undefined) throw unclaimed(domain, owner)
    return found
  }
  let author: Author | undefined = file && keyAuthor(file.key.secret)
  const closing = stack.move()
  return {
    domain,
    network,
    zone,
    key: file?.key,
    terminal: options.json ? quiet : createTerminal(),
    chain,
    wallet,
    author: async () => (author ??= await authorOf(await chain(), await wallet(), await claim())),
    claim,
    [Symbol.asyncDispose]: () => closing.disposeAsync(),
  }
}

/** Returns a file that BIND and `nsupdate` read too. The comment tells commands whose domain it is. */
export function keyFileText({ domain, owner }: LogId, name: string, secret: Uint8Array): string {
  return `# inxt: ${domain} of ${owner}\n${keyStatement(`${name}.${domain}`, secret)}`
}

/** Faults: config/unreadable, config/invalid. */
export async function readKeyFile(file: string, domain: string): Promise<{ key: TsigKey; owner: string }> {
  const text = await readTextFile(file)
  const [key] = parseTsigKeys(text, file)
  const [, own, owner] = /^# inxt: (\S+) of (0x[0-9a-f]{40})/m.exec(text) ?? []
  if (own === domain) return { key: key!, owner: owner! }
  throw new Fault('config/invalid', `${file} is ${own ? `a key of ${own}` : 'not a key of inxt'}`, {
    hint: `Make one with: inxt key dns add ${domain} NAME`,
  })
}

const linesMax = 40

/** Prints the difference that a change makes. */
export function printDifference({ line, paint }: Terminal, lines: readonly string[], isWhole = false): void {
  const shown = isWhole ? lines : lines.slice(0, linesMax)
  for (const text of shown) line(`  ${paint(text.startsWith('-') ? 'red' : 'green', text)}`)
  if (shown.length < lines.length) line(`  … and ${lines.length - shown.length} more`)
}

/** Warns of the mistakes that `writes` bring to the records `before`, which become `after`. */
async function warnOfMistakes(
  domain: string,
  before: readonly RecordSet[],
  after: readonly RecordSet[],
  writes: readonly Write[],
): Promise<void> {
  const written = writes.map(({ name, type, after, before = after }) => ({
    name,
    type,
    entries: entriesBeyond(after, before),
  }))
  const fresh = new Set(zoneWarnings(domain, after)).difference(new Set(zoneWarnings(domain, before)))
  for (const warning of [...fresh, ...(await aliasWarnings(domain, written))]) printWarning(warning)
}

/** Makes a change, and warns of the mistakes that it brings and of edges that lack it. */
export async function changeZone(session: Session, note: string, edit: Edit): Promise<ChangeResult> {
  const { zone, domain } = session
  const before = zone.log.recordSets()
  const result = await zone.change(await session.author(), note, edit)
  await warnOfMistakes(domain, before, zone.log.recordSets(), result.change?.writes ?? [])
  warnOfUnconfirmed(result)
  return result
}

/** Makes a change and prints it. With --dry-run, it prints the difference and the warnings only. */
export async function carryOut(
  session: Session,
  note: string,
  options: DnsOptions,
  edit: Edit,
): Promise<void> {
  if (!options.dryRun) return printResult(session, await changeZone(session, note, edit), options)
  const { zone, domain, terminal } = session
  const draft = new Draft(zone.log)
  await edit(draft)
  draft.requireValid()
  await warnOfMistakes(domain, zone.log.recordSets(), draft.recordSets(), draft.writes())
  const difference = differenceLines(draft.writes())
  if (options.json) return printJson({ domain, change: null, difference })
  printDifference(terminal, difference, true)
  terminal.line('  Nothing was changed.')
}

export function warnOfUnconfirmed({ unconfirmed }: ChangeResult): void {
  if (unconfirmed.length === 0) return
  printWarning(
    `These edges did not confirm the change: ${unconfirmed.join(', ')}. ` +
      'An edge that is down gets it when it is back. One of an earlier version never does.',
  )
}

export function resultJson({ domain }: Session, { change, confirmed, unconfirmed }: ChangeResult): object {
  return {
    domain,
    change: change?.id ?? null,
    difference: differenceLines(change?.writes ?? []),
    confirmed,
    unconfirmed,
  }
}

export function printOutcome({ terminal }: Session, { change, confirmed }: ChangeResult): void {
  const edges = `${confirmed.length} ${confirmed.length === 1 ? 'edge' : 'edges'}`
  if (change === undefined) terminal.line('  No change was necessary.')
  else
    terminal.line(`  ${terminal.paint('green', '✔')} change ${change.id.slice(0, 8)} is stored on ${edges}`)
}

export function printResult(
  session: Session,
  result: ChangeResult,
  { json }: DnsOptions,
  more: object = {},
): void {
  if (json) printJson({ ...resultJson(session, result), ...more })
  printDifference(session.terminal, differenceLines(result.change?.writes ?? []))
  printOutcome(session, result)
}
