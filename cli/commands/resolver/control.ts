// The commands for the running resolver, such as `status` and `why`. They use the interface of its page.

import { existsSync } from 'node:fs'
import { SentFault } from '../../../base/api/response.ts'
import { sizeText } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { counted } from '../../../base/text/counted.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import { pauseText, scheduleText } from '../../../local-resolver/api/rule-text.ts'
import type { Explanation } from '../../../local-resolver/api/rules.ts'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { parseForwarder } from '../../../local-resolver/recursive/parse-forwarders.ts'
import { parseType } from '../../../resolver/wire/codes.ts'
import { choosePassphrase } from '../../passphrase-prompt.ts'
import { printChecks } from '../../print-checks.ts'
import { markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { servicePaths } from './installed-paths.ts'
import { listAdvice } from './list-advice.ts'
import { listText } from './list-text.ts'
import { offerPageSecret } from './offer-page-secret.ts'

export interface ControlOptions {
  /** Address and port of the resolver's page. */
  readonly page: string
  readonly json: boolean
}

interface ClientOptions extends ControlOptions {
  /** Client name or address. */
  readonly client?: string
}

const downloadWaitMs = 30_000
const pendingText =
  'the configuration file has changed: it is read after 2 s, or after 30 s if it may be an unfinished copy'
const secretHint =
  'Run the command on the machine of the resolver, as its user, or with sudo for the service.'

export async function ask<T>(
  { page }: ControlOptions,
  call: (resolver: EdgeEndpoint) => Promise<T>,
): Promise<T> {
  const resolver = offerPageSecret(parseListenAddress('--page', page, 5380))
  try {
    return await call(resolver)
  } catch (error) {
    if (!isFault(error)) throw error
    if (error.code !== 'net/unreachable') throw asOwnFault(error)
    const start = existsSync(servicePaths.unit)
      ? 'Start and repair the service with `sudo inxt resolver install --service`'
      : 'Start one with `inxt resolver`'
    throw new Fault('net/unreachable', `No resolver answers at ${page}.`, {
      hint: `${start}, or pass the address of its page with --page (doctor: --resolver).`,
      cause: error,
    })
  }
}

/** Removes the resolver's address from an error, and speaks of a command rather than a request. */
function asOwnFault(fault: Fault): Fault {
  if (!(fault instanceof SentFault)) return fault
  const { code, sentMessage, hint } = fault
  const meaning = code === 'input/invalid' ? 'The resolver refused the command.' : fault.meaning
  return new Fault(code, sentMessage, { meaning, hint, cause: fault })
}

/** `inxt doctor --resolver`. The resolver makes the checks itself, because only it has its settings. */
export async function resolverDoctor(page: string | true, json: boolean): Promise<void> {
  const { checks } = await ask({ page: page === true ? '127.0.0.1' : page, json }, resolver =>
    callEdge(resolver, resolverApi.check, { timeoutMs: 30_000 }),
  )
  if (checks.some(({ state }) => state === 'failed')) markFailed()
  if (json) printJson({ checks })
  else printChecks(createTerminal(), checks)
}

export async function resolverStatus(options: ControlOptions): Promise<void> {
  const status = await ask(options, resolver => callEdge(resolver, resolverApi.status))
  if (status.configuration.problem) markFailed()
  if (options.json) return printJson(status)
  const { statistics, cache, network, upstreams } = status
  const { queries, cached, blocked, failed, stale } = statistics
  const terminal = createTerminal()
  const share = queries === 0 ? '' : ` (${Math.round((100 * cached) / queries)} %)`
  terminal.line()
  terminal.line(
    `  ${status.addresses.join(', ')}, running for ${durationText(Date.now() - status.startedAt)}`,
  )
  terminal.line(
    `  ${queries} queries, ${cached} from the cache${share}, ${blocked} blocked, ${failed} failed`,
  )
  const { route, problem, configuration, forwarders } = status
  terminal.line(`  ${problem ? terminal.paint('red', route.text) : route.text}`)
  for (const { domain, servers } of route.localDomains)
    terminal.line(`  names of ${domain}: ${servers.join(', ')}`)
  // People paste this text into reports, and the line of a forwarder may have the key of an account.
  const labelOf = (server: string): string =>
    forwarders.some(({ forwarder }) => forwarder === server) ? parseForwarder(server).label : server
  const problems = forwarders.flatMap(({ forwarder, problem }) =>
    problem === null ? [] : `the forwarder ${labelOf(forwarder)} ${problem}`,
  )
  for (const text of new Set(problems)) terminal.line(`  ${terminal.paint('red', text)}`)
  for (const text of status.clientProblems) terminal.line(`  ${terminal.paint('yellow', text)}`)
  for (const pause of status.pauses) terminal.line(`  ${terminal.paint('yellow', pauseText(pause))}`)
  for (const schedule of status.runningSchedules)
    terminal.line(`  ${scheduleText(schedule, status.timeZone!)}`)
  if (status.timeZone && status.runningSchedules.length === 0)
    terminal.line(`  schedules follow the time zone ${status.timeZone}`)
  if (status.serviceProblem) terminal.line(`  ${terminal.paint('red', status.serviceProblem)}`)
  // The problem is that of the version before.
  if (configuration.isPending) terminal.line(`  ${terminal.paint('yellow', pendingText)}`)
  else if (configuration.problem)
    terminal.line(`  ${terminal.paint('red', 'the configuration is not applied:')} ${configuration.problem}`)
  for (const text of configuration.addressProblems ?? [])
    terminal.line(`  ${terminal.paint('yellow', 'an address is left out:')} ${text}`)
  if (status.logIn) terminal.line(`  ${terminal.paint('yellow', logInText(status.logIn))}`)
  terminal.line(
    `  ${counted(cache.entries, 'cached answer')} in ${sizeText(cache.bytes)}, ${stale} served stale`,
  )
  for (const list of status.lists) terminal.line(`  ${listText(list)}`)
  if (!status.access.isAdmitted) terminal.line(`  Lists, names and servers are not shown. ${secretHint}`)
  const time = (ms: number | null): string => (ms === null ? 'no answer' : `${ms.toFixed(1)} ms`)
  if (network !== null && network.names.length > 0) {
    terminal.line()
    terminal.table(
      [`name of .${network.suffix}`, 'proof', 'source', 'nearest edge'],
      network.names.map(({ name, isProved, block, source, edge }) => {
        return [
          name,
          isProved === false ? 'none' : `block ${block}`,
          source,
          edge === null ? 'none' : `${edge.address}, ${time(edge.rttMs)}`,
        ]
      }),
    )
  }
  if (upstreams.length > 0) {
    terminal.line()
    const rows = upstreams.map(({ server, ms, failures }) => [labelOf(server), time(ms), `${failures}`])
    terminal.table(['server', 'response', 'timeouts'], rows)
  }
  terminal.line()
}

export async function resolverFlush(name: string | undefined, options: ControlOptions): Promise<void> {
  const query = { name: name ?? '.' }
  const { removed } = await ask(options, resolver => callEdge(resolver, resolverApi.flush, { query }))
  if (options.json) return printJson({ removed })
  createTerminal().line(`  ${counted(removed, 'cached answer')} removed`)
}

export async function resolverLogin(options: ControlOptions & { minutes: number }): Promise<void> {
  const query = { minutes: options.minutes }
  const { logIn } = await ask(options, resolver => callEdge(resolver, resolverApi.logIn, { query }))
  if (options.json) return printJson({ logIn })
  const terminal = createTerminal()
  if (logIn === null) return terminal.line('  names are validated again')
  terminal.line(`  ${logInText(logIn)}`)
  terminal.line('  Open any page by http, such as http://example.com, to see the log-in page.')
}

function logInText({ servers, until }: NonNullable<ResolverStatus['logIn']>): string {
  return `until ${timeText(until)}, ${servers.join(', ')} answers, and nothing is validated`
}

function timeText(at: number): string {
  return new Date(at).toTimeString().slice(0, 5)
}

export async function resolverPause(
  options: ClientOptions & { minutes: number; clientRules: boolean },
): Promise<void> {
  const { minutes, client, clientRules } = options
  const query = { minutes, client, clientRules: `${clientRules}` } as const
  const paused = await ask(options, resolver => callEdge(resolver, resolverApi.pause, { query }))
  if (options.json) return printJson(paused)
  const terminal = createTerminal()
  const { pauses } = paused
  if (pauses.length === 0) terminal.line('  names are blocked again')
  for (const pause of pauses) terminal.line(`  ${pauseText(pause)}`)
}

export async function resolverServices(options: ControlOptions): Promise<void> {
  const { services, problem } = await ask(options, async resolver => {
    for (const endsAt = Date.now() + downloadWaitMs; ; await delay(500)) {
      const choice = await callEdge(resolver, resolverApi.services)
      if (!choice.isLoading || Date.now() > endsAt) return choice
    }
  })
  if (services.length === 0)
    throw new Fault('config/unreadable', problem!, {
      hint: 'The setting "serviceList" names its URL or file.',
    })
  if (options.json) return printJson({ services, problem })
  const terminal = createTerminal()
  terminal.table(
    ['id', 'service'],
    services.map(({ id, name }) => [id, name]),
  )
  if (problem !== null) terminal.line(`  ${terminal.paint('yellow', problem)}`)
}

export async function resolverRule(
  name: string,
  isBlocked: boolean,
  options: ClientOptions & { remove: boolean },
): Promise<void> {
  const body = { name, isBlocked, client: options.client }
  if (options.remove) {
    const removed = await ask(options, resolver => callEdge(resolver, resolverApi.removeRule, { body }))
    if (options.json) return printJson(removed)
    return createTerminal().line(
      `  the rule ${removed.rule}${removed.client ? ` of ${removed.client}` : ''} is removed`,
    )
  }
  const command = isBlocked ? 'block' : 'unblock'
  const advice = listAdvice(name, command)
  const saved = await ask(options, resolver => callEdge(resolver, resolverApi.setRule, { body })).catch(
    error => {
      if (advice === undefined || !isFault(error, 'name/invalid')) throw error
      throw new Fault(error.code, error.message, { meaning: 'This command takes one domain.', hint: advice })
    },
  )
  const { rule, client, exceptFor } = saved
  if (advice !== undefined) {
    const undo = 'To remove the rule, repeat the command with --remove.'
    printWarning(`No list was added: ${rule} only ${command}s the domain of that name. ${advice} ${undo}`)
  }
  if (options.json) return printJson(saved)
  const terminal = createTerminal()
  terminal.line(`  the rule ${rule} is saved and active${client === undefined ? '' : ` for ${client}`}`)
  if (exceptFor.length > 0)
    terminal.line(`  it does not apply to ${exceptFor.join(', ')}; change their own rules with --client`)
}

export async function resolverPassword(options: ControlOptions & { passphraseFile?: string }): Promise<void> {
  const body = { password: await choosePassphrase({ file: options.passphraseFile }) }
  await ask(options, resolver => callEdge(resolver, resolverApi.setPassword, { body }))
  if (options.json) return printJson({})
  createTerminal().line('  the page now asks for this password, also on this machine')
}

export async function resolverWhy(name: string, type: string, options: ClientOptions): Promise<void> {
  if (parseType(type) === undefined) {
    throw new Fault('input/invalid', `"${type}" is not a record type`, {
      hint: 'For example A, AAAA, CNAME, HTTPS, MX, NS, PTR, SOA, SRV or TXT.',
    })
  }
  const { client } = options
  const answer = await ask(options, async resolver => {
    // Without its secret, the resolver would ignore --client and answer for the caller.
    if (client !== undefined && !(await callEdge(resolver, resolverApi.status)).access.isAdmitted)
      throw new Fault('access/denied', '--client needs the local secret of the resolver', {
        hint: secretHint,
      })
    return callEdge(resolver, resolverApi.why, { query: { name, type, client } })
  })
  if (options.json) return printJson(answer)
  const terminal = createTerminal()
  const line = (what: string, text: string): void =>
    terminal.line(`  ${terminal.paint('dim', what.padEnd(11))}${text}`)
  const colours = { secure: 'green', proved: 'green', insecure: 'yellow' } as const
  const colour = colours[answer.security as keyof typeof colours] ?? 'red'
  terminal.line()
  line('question', `${answer.name} ${answer.type}`)
  line('answer', answer.rcode)
  for (const record of answer.answers) line('', record)
  line('validation', trustText(answer) ?? terminal.paint(colour, answer.security))
  if (answer.reason !== '') line('reason', answer.reason)
  if (answer.rule) line('rule', `${answer.rule.text} (${answer.rule.list}, line ${answer.rule.line})`)
  const { schedule, pauses = [] } = answer
  if (schedule) line('schedule', scheduleText(schedule, schedule.timeZone))
  for (const pause of pauses) line('pause', pauseText(pause))
  if (answer.source !== '' && answer.source !== answer.reason)
    line('source', `${answer.source}${answer.isCached ? ', cached' : ''}${answer.isStale ? ', expired' : ''}`)
  line('valid for', `${answer.ttlS} s`)
  if (answer.configurationProblem)
    line(
      'settings',
      `${terminal.paint('red', 'the configuration is not applied:')} ${answer.configurationProblem}`,
    )
  terminal.line()
}

/** DNSSEC calls every unsigned answer insecure, even one that needs no signature. */
export function trustText(answer: Pick<Explanation, 'security' | 'source' | 'isFromPrivateNetwork'>) {
  if (answer.security === 'blocked') return 'does not apply to a blocked answer'
  if (answer.security !== 'insecure') return undefined
  if (answer.isFromPrivateNetwork) return 'private network: the resolver trusts its edges'
  const isLocal = /^(local records|special names|rewritten by )/.test(answer.source)
  return isLocal ? 'not needed for a local record' : undefined
}
