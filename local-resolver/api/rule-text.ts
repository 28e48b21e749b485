// Describes the pauses and schedules of the local resolver, in the same words for its page and its commands.

import type { Pause, RuleStatus } from './rules.ts'

export function pauseText({ client, until, includesClientRules }: Pause): string {
  const time = new Date(until).toTimeString().slice(0, 5)
  if (includesClientRules)
    return `Nothing is blocked${client === undefined ? '' : ` for ${client}`} until ${time}.`
  const paused = 'The common lists, rules, services, schedules and safe search are paused'
  return client === undefined
    ? `${paused} until ${time}. Those of single clients still apply.`
    : `${paused} for ${client} until ${time}. Its own still apply.`
}

/** Gives the end in the time zone of the schedules. */
export function scheduleText(
  { name, until }: RuleStatus['runningSchedules'][number],
  timeZone: string,
): string {
  const start = `${name.charAt(0).toUpperCase()}${name.slice(1)} runs`
  if (until === null) return `${start} all week.`
  const format = { timeZone, weekday: 'short', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
  return `${start} until ${new Date(until).toLocaleString('en', format)}, in the time zone ${timeZone}.`
}
