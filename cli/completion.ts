// Completion scripts for bash, zsh and fish, generated from the commands and their options. They are static, so that a
// Tab starts no program.

import type { Command } from 'commander'

export const shells = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof shells)[number]

interface Word {
  readonly text: string
  readonly description: string
}

interface Completion {
  /** Commands before the cursor, separated by spaces. */
  readonly path: string
  readonly words: readonly Word[]
}

function completionsOf(command: Command, path = ''): Completion[] {
  const below = command.commands.map(one => ({ text: one.name(), description: one.description() }))
  const options = command.options.flatMap(({ long, hidden, description }) =>
    long && !hidden ? [{ text: long, description }] : [],
  )
  const words = [...below, ...options, { text: '--help', description: 'display help for command' }]
  const inside = command.commands.flatMap(one => completionsOf(one, `${path} ${one.name()}`.trim()))
  return [{ path, words }, ...inside]
}

/** Single quotes are the same in all three shells, except that fish reads \' within them. */
const quoted = (text: string): string => `'${text.replaceAll("'", '')}'`

/** zsh runs the script of bash by its own emulation. */
function bashScript(completions: readonly Completion[]): string {
  const paths = completions.flatMap(({ path }) => (path === '' ? [] : [quoted(path)]))
  const cases = completions.map(
    ({ path, words }) => `    ${quoted(path)}) words=${quoted(words.map(({ text }) => text).join(' '))} ;;`,
  )
  return `_inxt() {
  local current="\${COMP_WORDS[COMP_CWORD]}" place='' words='' i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "\${place:+$place }\${COMP_WORDS[i]}" in
    ${paths.join('|')}) place="\${place:+$place }\${COMP_WORDS[i]}" ;;
    esac
  done
  case "$place" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _inxt inxt
`
}

function fishScript(completions: readonly Completion[]): string {
  const lines = completions.flatMap(({ path, words }) => {
    const above = path === '' ? [] : path.split(' ')
    const below = words.filter(({ text }) => !text.startsWith('--')).map(({ text }) => text)
    const conditions = above.map(name => `__fish_seen_subcommand_from ${name}`)
    if (below.length > 0) conditions.push(`not __fish_seen_subcommand_from ${below.join(' ')}`)
    const condition = conditions.length === 0 ? '' : ` -n ${quoted(conditions.join('; and '))}`
    return words.map(({ text, description }) => {
      const word = text.startsWith('--') ? `-l ${text.slice(2)}` : `-f -a ${text}`
      return `complete -c inxt${condition} ${word} -d ${quoted(description)}`
    })
  })
  return `${lines.join('\n')}\n`
}

export function completionScript(program: Command, shell: Shell): string {
  const completions = completionsOf(program)
  if (shell === 'fish') return fishScript(completions)
  const prefix =
    shell === 'zsh'
      ? 'autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n'
      : ''
  return prefix + bashScript(completions)
}
