// `inxt doctor`: checks a network, the edge of this machine, a site or a resolver, and says what to do about problems.

import { Fault } from '../../base/fault.ts'
import { type Diagnosis, diagnoseFrom } from '../../client/checks/diagnose.ts'
import { openForChecks } from '../../client/checks/open-for-checks.ts'
import { hasFailed, verdictOf } from '../../client/checks/verdict.ts'
import { siteLabel } from '../../client/project/read-project.ts'
import type { EdgeOptions } from '../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../client/server/usual-paths.ts'
import { promptFor } from '../open-chain.ts'
import { printChecks, printVerdict } from '../print-checks.ts'
import { markFailed } from '../standard-streams.ts'
import { createTerminal, printJson } from '../terminal.ts'
import { checkServer } from './edge/check-server.ts'

interface DoctorOptions extends EdgeOptions {
  json: boolean
  network?: string
  roots?: string
  /** Address of the resolver's page; true if the flag has no value. */
  resolver?: string | true
}

/** Checks a site or a domain. Without a name it checks the network, and on a server also its edge. */
export async function doctor(site: string | undefined, options: DoctorOptions): Promise<void> {
  if (options.resolver !== undefined) {
    if (site !== undefined) throw new Fault('input/invalid', 'specify either a site or --resolver')
    return (await import('./resolver/control.ts')).resolverDoctor(options.resolver, options.json)
  }
  const { verdict, checks } = await diagnosisFor(site, options)
  const runsOut = checks.some(({ name, state }) => ['deposit', 'funds'].includes(name) && state === 'failed')
  if (hasFailed(verdict) || runsOut) markFailed()
  if (options.json) return printJson({ verdict, checks })
  const terminal = createTerminal()
  printVerdict(terminal, verdict)
  printChecks(terminal, checks)
}

async function diagnosisFor(site: string | undefined, options: DoctorOptions): Promise<Diagnosis> {
  const ofServer = options.network === undefined ? withUsualPaths(options) : options
  if (site === undefined && (ofServer.data ?? ofServer.config) !== undefined) {
    const checks = await checkServer(ofServer)
    return { verdict: verdictOf(checks), checks }
  }
  const name = site?.includes('.') ? site : site && (await siteLabel(site))
  await using stack = new AsyncDisposableStack()
  return await diagnoseFrom(
    await openForChecks({ ...options, askPassphrase: promptFor(options) }, stack),
    name,
  )
}
