// Generates docs/reference/commands.md from the definitions that also produce `--help`.

import type { Command } from 'commander'
import { program } from '../../cli/program.ts'

export function commandsPage(): string {
  const groups = Map.groupBy(subcommands(program), command => command.helpGroup().replace(/:$/, ''))
  const contents = [...groups].map(([title, commands]) => {
    const links = commands.map(command => `[${command.name()}](#inxt-${command.name()})`)
    return `| ${heading(title)} | ${links.join(', ')} |`
  })
  const sections = [...groups].map(
    ([title, commands]) =>
      `## ${heading(title)}\n\n${commands.flatMap(withDescendants).map(entry).join('\n')}`,
  )
  return `# Commands

This page lists every command of \`inxt\` with its arguments and options. \`--help\` prints the same for one command.
The page is generated from \`cli/program.ts\`.

| group | commands |
|---|---|
${contents.join('\n')}

${sections.join('\n')}`
}

/** Lists the commands without subcommands, and without the word `inxt`. */
export function commandNames(): { name: string; takesKey: boolean }[] {
  const leaves = withDescendants(program).filter(command => subcommands(command).length === 0)
  return leaves.map(command => ({
    name: fullName(command).replace(/^inxt /, ''),
    takesKey: command.options.some(({ long }) => long === '--wallet'),
  }))
}

/** Commander calls the group of the remaining commands "Commands". */
function heading(title: string): string {
  return title === 'Commands' ? 'Shell' : title
}

function subcommands(command: Command): Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter(one => one.name() !== 'help')
}

function withDescendants(command: Command): Command[] {
  return [command, ...subcommands(command).flatMap(withDescendants)]
}

function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`
}

function entry(command: Command): string {
  const help = command.createHelp()
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help')
  const rows = [
    ...command.registeredArguments.map(argument => {
      const name = `${argument.name()}${argument.variadic ? '...' : ''}`
      return [argument.required ? `<${name}>` : `[${name}]`, help.argumentDescription(argument)] as const
    }),
    ...options.map(
      option =>
        [option.flags, `${option.mandatory ? 'required: ' : ''}${help.optionDescription(option)}`] as const,
    ),
  ].map(([term, meaning]) => `| \`${term.replaceAll('|', '\\|')}\` | ${prose(meaning)} |\n`)
  const description = prose(command.description())
  const after = textAfterHelp(command)
  return [
    `### ${fullName(command)}\n`,
    `${description[0]!.toUpperCase()}${description.slice(1)}${description.endsWith('.') ? '' : '.'}\n`,
    rows.length > 0 ? `| argument or option | meaning |\n|---|---|\n${rows.join('')}` : '',
    after === '' ? '' : `\`\`\`text\n${after}\n\`\`\`\n`,
  ]
    .filter(Boolean)
    .join('\n')
}

function prose(text: string): string {
  return text.replaceAll(/\s+/g, ' ').replaceAll(/[<|*]/g, '\\$&')
}

/** Commander stores the examples of `addHelpText` only as listeners of this event. */
function textAfterHelp(command: Command): string {
  let text = ''
  const write = (part: string): void => void (text += part)
  ;(command as unknown as NodeJS.EventEmitter).emit('afterHelp', { error: false, command, write })
  return text.trim()
}
