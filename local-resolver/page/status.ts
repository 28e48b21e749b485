// Answers the routes for the state of the resolver.

import { Fault } from '../../base/fault.ts'
import type { ResolverStatus, statusRoutes } from '../api/status.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { forwardRules, requireNoNewFile } from '../recursive/parse-forwarders.ts'
import { askedHostIn } from '../resolver-settings.ts'
import type { Handlers } from './call.ts'

const testedMax = 100
/** The error may quote the file, so others learn only that there is one. */
export const withheldProblem = 'sign in on the page, or use sudo, to see why'

export function statusHandlers(resolver: LocalResolver): Handlers<typeof statusRoutes> {
  return {
    status({ isAdmitted }) {
      const status = resolver.status()
      const access = { isAdmitted, hasPassword: resolver.settings.passwordHash !== '' }
      return { ...(isAdmitted ? status : withoutNames(status)), access }
    },
    flush: ({ query }) => ({ removed: resolver.flush(askedHostIn(query.name)) }),
    check: async () => ({ checks: await resolver.check() }),
    async testForwarders({ body }) {
      const rules = forwardRules(body.forward)
      requireNoNewFile(body.forward, resolver.settings.forward)
      if (new Set(rules.flatMap(({ forwarders }) => forwarders)).size > testedMax)
        throw new Fault('input/invalid', `At most ${testedMax} forwarders can be tested at once.`)
      return { forwarders: await resolver.recursor.testForwarders(rules) }
    },
    logIn: ({ query }) => ({ logIn: resolver.recursor.logIn(query.minutes) }),
  }
}

function withoutNames<Status extends Omit<ResolverStatus, 'access'>>(status: Status): Status {
  const { statistics, network, configuration } = status
  return {
    ...status,
    statistics: { ...statistics, topBlocked: [], log: [] },
    upstreams: [],
    forwarders: [],
    clientProblems: [],
    lists: [],
    pauses: status.pauses.filter(({ client }) => client === undefined),
    runningSchedules: [],
    serviceProblem: null,
    configuration: {
      ...configuration,
      file: '',
      problem: configuration.problem && withheldProblem,
      addressProblems: [],
      digest: '',
    },
    network: network && { ...network, names: [] },
  }
}
