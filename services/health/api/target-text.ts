// Origins, records, services and applications in words, for notifications, checks and pages. Browsers load this file.

import { printableText } from '../../../base/text/printable-text.ts'
import type { TargetHealth } from './health.ts'

const titleMax = 180
const reasonMax = 200

const cut = (text: string, lengthMax: number): string =>
  printableText(text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text)

function titleOf({ kind, site, domain, name, target }: TargetHealth): string {
  switch (kind) {
    case 'origin':
      return `the ${target === name ? 'origin' : 'fallback origin'} ${target} of ${site}`
    case 'record':
      return `the record ${name}${domain === undefined || name.endsWith(domain) ? '' : ` of ${domain}`} at ${target}`
    case 'service':
      return `the service ${name} of ${site} at ${target}`
    case 'application':
      return `the application ${name}`
  }
}

/** Returns a noun phrase, such as `the origin https://app.example of shop`. */
export const targetTitle = (target: TargetHealth): string => cut(titleOf(target), titleMax)

export const stateWords = { healthy: 'healthy', failing: 'failing', 'not-checked': 'not checked' } as const

/** An edge may report a time beyond the last one that a Date holds. */
export const changeTimeText = (at: number): string =>
  `${new Date(Math.min(at, 8.64e15)).toISOString().slice(0, 19).replace('T', ' ')} UTC`

/** Returns a clause with the title, the state and its reason. */
export function targetText(target: TargetHealth): string {
  // The reason begins with "it fails only at".
  if (failsAtOneEdge(target))
    return `${targetTitle(target)} ${cut(target.reason.replace(/^it /, ''), reasonMax)}`
  const reason = target.reason === '' ? '' : `: ${cut(target.reason, reasonMax)}`
  return `${targetTitle(target)} is ${stateWords[target.state]}${reason}`
}

/** Returns the domain of a record, and otherwise the site. */
export const subjectOfTarget = ({ domain, site, name }: TargetHealth): string => domain ?? site ?? name

/** Says what the failure of a target means. */
export function effectText(target: TargetHealth): string {
  if (failsSite(target)) return 'Visitors are affected.'
  if (target.affectsVisitors) return 'Its clients find no other instance.'
  return target.kind === 'application' ? 'It still answers visitors.' : 'Another server answers in its place.'
}

/** Says what a failure means, and what to do. */
export function targetHint(target: TargetHealth): string {
  if (failsAtOneEdge(target))
    return `Check whether a firewall or fail2ban at the origin refuses ${cut(target.failingEdge!, titleMax)}.`
  const subject = printableText(subjectOfTarget(target))
  const advice = {
    origin: 'Check that the origin runs, and that the edges can reach it.',
    record: `Check the server. \`inxt domain dns list ${subject}\` shows the records.`,
    service: 'Check that the service runs, and that the edges can reach it.',
    application: `\`inxt app status ${subject}\` shows the services, and \`inxt app logs ${subject}\` their output.`,
  }
  return `${effectText(target)} ${advice[target.kind]}`
}

/** Visitors reach an origin through the edges, so it matters if one of them cannot reach it. */
export const failsAtOneEdge = ({ kind, state, failingEdge }: TargetHealth): boolean =>
  kind === 'origin' && state === 'healthy' && failingEdge !== undefined

/** Whether the target needs its owner. */
export const isTroubled = (target: TargetHealth): boolean =>
  target.state === 'failing' || failsAtOneEdge(target)

/** Whether the visitors of its site feel the failure. A service such as a printer has clients of its own. */
export const failsSite = ({ kind, affectsVisitors, isTunnel }: TargetHealth): boolean =>
  affectsVisitors && (kind !== 'service' || isTunnel === true)

/** Whether the failure of the target makes the edges answer with server errors for its site. */
export const causesErrors = (target: TargetHealth): boolean => failsSite(target) && target.kind !== 'record'
