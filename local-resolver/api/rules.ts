// The routes of the local resolver that explain, change and pause its rules.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'
import { bytesMax, line } from './settings.ts'

const pause = v.object({
  client: about(v.optional(v.string()), 'The name or address of the client. Absent in a pause for all.'),
  until: v.number(),
  includesClientRules: about(v.boolean(), "The clients' own rules are paused too, not only the common ones."),
})
const runningSchedule = v.object({
  name: v.string(),
  until: about(v.nullable(v.number()), 'Null for a schedule that runs all week.'),
})

/** Fields of the status. */
export const ruleStatus = v.object({
  pausedUntil: about(v.nullable(v.number()), 'The end of the pause for all clients.'),
  pauses: v.array(pause),
  timeZone: about(v.nullable(v.string()), 'The time zone of the schedules, if there are any.'),
  runningSchedules: v.array(runningSchedule),
  serviceProblem: about(v.nullable(v.string()), 'The reason why a service is not blocked.'),
})

const serviceChoice = v.object({
  services: v.array(v.object({ id: v.string(), name: v.string() })),
  isLoading: about(v.boolean(), 'The first download of the list is under way.'),
  problem: v.nullable(v.string()),
})

const explanation = v.object({
  name: v.string(),
  type: v.string(),
  rcode: v.string(),
  security: about(
    v.string(),
    '`secure`, `insecure`, `bogus`, `proved` (by the chain), `blocked` or `indeterminate`.',
  ),
  isFromPrivateNetwork: about(
    v.optional(v.boolean()),
    'An edge of a private network answered, without a proof.',
  ),
  answers: v.array(v.string()),
  source: v.string(),
  isCached: v.boolean(),
  isStale: v.boolean(),
  ttlS: v.number(),
  reason: about(v.string(), 'The reason why the name failed, was blocked or is insecure.'),
  rule: about(
    v.optional(v.object({ list: v.string(), line: v.number(), text: v.string() })),
    'The rule that blocks or allows the name.',
  ),
  schedule: about(
    v.optional(v.object({ ...runningSchedule.entries, timeZone: v.string() })),
    'The schedule that blocks or allows the name.',
  ),
  pauses: about(v.optional(v.array(pause)), 'The pauses that apply to the client.'),
  client: about(v.optional(v.string()), 'The entry of `clients` whose rules were applied.'),
  configurationProblem: about(
    v.optional(v.string()),
    'Why the answer follows earlier settings than those of the file.',
  ),
})

export const ruleRoutes = defineRoutes({
  why: {
    method: 'GET',
    path: '/why',
    summary: 'Explains how a name is answered now.',
    caller: 'anybody',
    query: v.object({
      name: v.optional(v.string(), '.'),
      type: v.optional(v.string(), 'A'),
      client: v.optional(v.string()),
    }),
    response: explanation,
  },
  pause: {
    method: 'POST',
    path: '/pause',
    summary:
      'Pauses the common blocking for some minutes, for all clients or for one. 0 ends the pause of a client, or ' +
      'without one all pauses.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({
      minutes: numberParameter(0, 1440),
      client: v.optional(line),
      clientRules: about(v.optional(v.picklist(['true', 'false'])), "Pauses the clients' own rules too."),
      keepOthers: about(v.optional(v.picklist(['true', 'false'])), 'Ends only the pause for all clients.'),
    }),
    response: v.object({
      pausedUntil: about(v.nullable(v.number()), 'The end of this pause.'),
      pauses: about(v.array(pause), 'All running pauses.'),
    }),
  },
  services: {
    method: 'GET',
    path: '/services',
    summary: 'Returns the services that can be blocked by name, and downloads their list if necessary.',
    caller: 'anybody',
    response: serviceChoice,
  },
})

const domainRule = v.object({ name: line, isBlocked: v.boolean(), client: v.optional(line) })
const savedRule = v.object({
  rule: v.string(),
  /** Name of the client that the rule applies to. */
  client: v.optional(v.string()),
})

export const ruleChangeRoutes = defineRoutes({
  setRule: {
    method: 'POST',
    path: '/rule',
    summary:
      'Blocks or unblocks a domain: for the client with this name or address, or without one for all. A rule that ' +
      'would be overridden is not saved.',
    caller: 'anybody',
    bytesMax,
    body: domainRule,
    response: v.object({
      ...savedRule.entries,
      /** Clients whose own settings override a common rule. */
      exceptFor: v.array(v.string()),
      /** Id for `undoRule`. Absent if the rule was there already. */
      undo: v.optional(v.string()),
    }),
  },
  removeRule: {
    method: 'POST',
    path: '/rule/remove',
    summary: 'Removes the rule that blocks or unblocks a domain.',
    caller: 'anybody',
    bytesMax,
    body: domainRule,
    response: savedRule,
  },
  undoRule: {
    method: 'POST',
    path: '/rule/undo',
    summary: 'Restores the rules as they were before a domain was blocked or unblocked. Other changes stay.',
    caller: 'anybody',
    bytesMax,
    body: v.object({ undo: line }),
    response: v.object({}),
  },
})

export type Explanation = Infer<typeof explanation>
export type Pause = Infer<typeof pause>
export type RuleStatus = Infer<typeof ruleStatus>
export type ServiceChoice = Infer<typeof serviceChoice>
