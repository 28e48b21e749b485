// Turns the form for a new rule into the input of its operation, and into its command. Fields are named as flags.

import { parseQuantity } from '../../../base/text/units.ts'
import type { InputOf } from '../../server/operations/all-operations.ts'
import type { CommandRequest } from '../controls/command-line.ts'
import { skipTrialInput, skipTrialOption } from '../sites/skip-trial.ts'

type Values = Readonly<Record<string, string | undefined>>

const durationMs = (text: string): number => parseQuantity(text, 'ms')!
const fieldsWithoutFlag = ['action', 'value', 'password', 'html', 'skip-trial']
const singleFields = [
  'note',
  'service-path',
  'sign-in',
  'status',
  'expires',
  'copies',
  'keep-path',
  'ban',
  'session',
]

function flagsOf(values: Values) {
  return Object.entries(values).flatMap(([name, typed = '']): [string, string | string[]][] => {
    const text = typed.trim()
    if (text === '' || fieldsWithoutFlag.includes(name)) return []
    // `/a/*, /b/*` would be one valid pattern, which protects neither folder.
    const separator = name.endsWith('path') ? /,?\s*\n\s*|,?\s+(?=\/)/ : /\s*\n\s*/
    return [[name, singleFields.includes(name) ? text : text.split(separator)]]
  })
}

export function ruleInput(site: string, values: Values): Omit<InputOf<'rule.add'>, 'shown'> {
  const { action = '', value, password, html, status, expires, copies, ban, session } = values
  const camelCase = (name: string): string => name.replace(/-(.)/g, (_, first) => first.toUpperCase())
  const options = {
    ...Object.fromEntries(flagsOf(values).map(([name, given]) => [camelCase(name), given])),
    ...(status && { status: Number(status) }),
    ...(expires && { expires: durationMs(expires) }),
    ...(ban && { ban: durationMs(ban) }),
    ...(session && { form: true, session: durationMs(session) }),
    ...(copies && { copies: 1 }),
    ...(values['keep-path'] && { keepPath: true }),
  }
  const rule = { site, action, value: value?.trim(), options, password, html: html?.trim() || undefined }
  return { ...rule, ...skipTrialInput(values) }
}

export function ruleCommand(site: string, values: Values): CommandRequest {
  const { action, value, html, options } = ruleInput(site, values)
  return {
    command: 'rule add',
    arguments: [site, action, ...(value ? [value] : [])],
    options: {
      ...Object.fromEntries(flagsOf(values)),
      'keep-path': options.keepPath,
      form: options.form,
      copies: options.copies?.toString(),
      page: html && 'maintenance.html',
      ...skipTrialOption(values),
    },
  }
}
