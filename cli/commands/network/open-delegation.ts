// `inxt network delegation` for an open network: prints the records, checks the parent zone, or updates it.

import { Fault } from '../../../base/fault.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { isPublicName } from '../../../base/name-server-pair.ts'
import { hostOf, recordLine } from '../../../client/checks/delegation.ts'
import { usualRoots } from '../../../client/checks/diagnose.ts'
import { ZonePath } from '../../../client/checks/zone-path.ts'
import type { Candidate } from '../../../client/delegation/choose-name-servers.ts'
import { ParentPrimary } from '../../../client/delegation/parent-primary.ts'
import {
  canServe,
  confirmedPlan,
  type Delegation,
  type DelegationPlan,
  delegationOf,
  findWorking,
  openTtlS,
  planDelegation,
} from '../../../client/delegation/plan-delegation.ts'
import { readCandidates } from '../../../client/delegation/read-candidates.ts'
import { readTsigFile } from '../../../client/domains/domain-session.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { NameServer } from '../../../registry-contract/names/name-servers.ts'
import type { LookupResult } from '../../../resolver/delegation/iterative-lookup.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'

export interface DelegationOptions {
  readonly json: boolean
  readonly check?: boolean
  readonly update?: string
  readonly tsigFile?: string
  readonly roots?: string
}

/** docs/reference/errors.md lists the exit codes. */
const differsExitCode = 4

/** Returns the name servers to print. Records are entered by hand then, so an edge need not answer yet. */
export async function chooseServers(
  chain: OpenChain,
  options: DelegationOptions,
): Promise<readonly NameServer[]> {
  const present = delegationOf(chain.addresses.suffix, await lookUpParent(chain, options))
  const candidates = (await readCandidates(chain, present.servers)).filter(canServe)
  const working = await findWorking(present, candidates)
  if (working.length === 0 && candidates.length > 0) {
    printWarning(`${noneWorks(present)}, so these records are untested.`)
    return planDelegation(present, candidates).servers
  }
  const ifAllWorked = planDelegation(present, candidates).servers.map(({ addresses }) => addresses[0])
  for (const address of ifAllWorked.filter(one => !working.some(({ address }) => address === one)))
    printWarning(`${address} does not work as a name server, so it is left out. \`inxt status\` shows why.`)
  return planDelegation(present, working).servers
}

export async function checkParent(chain: OpenChain, options: DelegationOptions): Promise<void> {
  const { suffix } = chain.addresses
  const parent = await lookUpParent(chain, options)
  if (parent.kind === 'unclear')
    throw new Fault('net/unreachable', `the parent zone of ${suffix} could not be read: ${parent.why}`, {
      hint: 'Check that this machine can reach other name servers at port 53.',
    })
  const present = delegationOf(suffix, parent)
  const plan = await confirmedPlan(present, await requireWorking(chain, present))
  printPlan(suffix, plan, options, ['add', 'remove'])
  if (plan.add.length + plan.remove.length > 0) process.exitCode = differsExitCode
}

export async function updateParent(chain: OpenChain, options: DelegationOptions): Promise<void> {
  const { suffix } = chain.addresses
  const server = parseListenAddress('--update', options.update!, 53)
  const primary = new ParentPrimary(server, await readTsigFile(options.tsigFile!), suffix)
  const present = await primary.read()
  const { servers } = await confirmedPlan(present, await requireWorking(chain, present))
  printPlan(suffix, await primary.write(servers, present), options, ['added', 'removed'])
}

async function lookUpParent(
  { addresses: { suffix } }: OpenChain,
  { roots }: DelegationOptions,
): Promise<LookupResult> {
  if (!isPublicName(suffix) && roots === undefined)
    return { kind: 'unclear', why: 'it is not in the public DNS' }
  using path = new ZonePath({ roots: roots?.split(',') ?? usualRoots })
  return await path.parentOf(suffix, Promise.resolve(undefined))
}

function noneWorks({ suffix, ds }: Delegation): string {
  return `no edge answers this machine for ${suffix} at port 53${ds.length > 0 ? ' with the key of its DS record' : ''}`
}

async function requireWorking(chain: OpenChain, present: Delegation): Promise<Candidate[]> {
  const working = await findWorking(present, await readCandidates(chain, present.servers))
  if (working.length === 1) {
    const hasOthers = present.servers.some(({ host }) => host !== hostOf(present.suffix, working[0]!))
    const effect = hasOthers ? 'the other name servers stay' : 'the network needs more edges'
    printWarning(`only ${working[0]!.address} works, so ${effect}.`)
  }
  if (working.length > 0) return working
  throw new Fault('net/unreachable', noneWorks(present), {
    meaning:
      'Nothing was changed, because the fault may be in the network of this machine or at its Ethereum endpoint.',
    hint: '`inxt doctor` checks the edges, the endpoint and DNSSEC.',
  })
}

/** Prints nothing without a change, because cron mails all output. */
function printPlan(
  suffix: string,
  plan: DelegationPlan,
  options: DelegationOptions,
  verbs: [string, string],
): void {
  const { servers, add, remove } = plan
  if (options.json) return void printJson({ suffix, servers, ttlS: openTtlS, add, remove })
  const { line } = createTerminal()
  for (const record of add) line(`${verbs[0]} ${recordLine(record)}`)
  for (const record of remove) line(`${verbs[1]} ${recordLine(record)}`)
}
