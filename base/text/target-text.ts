// Origins, records, services and applications in words, for notifications, checks and pages. Browsers load this file.

import type { TargetHealth } from '../api/health.ts'
import { printableText } from './printable-text.ts'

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

/** Returns a clause with the title, the state and its reason. */
export function targetText(target: TargetHealth): string {
  const reason = target.reason === '' ? '' : `: ${cut(target.reason, reasonMax)}`
  return `${targetTitle(target)} is ${stateWords[target.state]}${reason}`
}

/** Returns the domain of a record, and otherwise the site. */
export const subjectOfTarget = ({ domain, site, name }: TargetHealth): string => domain ?? site ?? name

/** Says what a failure means for visitors, and what to do. */
export function targetHint(target: TargetHealth): string {
  const subject = printableText(subjectOfTarget(target))
  const effect = target.affectsVisitors ? 'Visitors are affected.' : 'Another server answers in its place.'
  const advice = {
    origin: 'Check that the origin runs, and that the edges can reach it.',
    record: `Check the server. \`inxt domain dns list ${subject}\` shows the records.`,
    service: 'Check that the service runs, and that the edges can reach it.',
    application: `\`inxt app status ${subject}\` shows the services, and \`inxt app logs ${subject}\` their output.`,
  }
  return `${effect} ${advice[target.kind]}`
}

/** Whether the failure of the target makes its site answer with server errors. */
export const causesErrors = ({ kind, affectsVisitors }: TargetHealth): boolean =>
  affectsVisitors && kind !== 'record'
