// Generates docs/reference/commands.md from the definitions that also produce `--help`.

import type { Command, Option } from 'commander'
import { program } from '../../cli/program.ts'

const keyOf = ({ flags, description, defaultValue }: Option): string =>
  `${flags} ${description} ${defaultValue}`

/** Options that at least 20 commands share with the same meaning. */
const commonOptions = [
  ...Map.groupBy(
    withDescendants(program).flatMap(({ options }) => options),
    keyOf,
  ).values(),
].flatMap(same => (same.length >= 20 ? same[0]! : []))

/** Every command has `--json`, with one of several descriptions. */
const isCommon = (option: Option): boolean =>
  option.long === '--json' || commonOptions.some(one => keyOf(one) === keyOf(option))

export function commandsPage(): string {
  const groups = Map.groupBy(subcommands(program), command => command.helpGroup().replace(/:$/, ''))
  const contents = [...groups].map(([title, commands]) => {
    const links = commands.map(command => `[${command.name()}](#inxt-${command.name()})`)
    return `| ${title} | ${links.join(', ')} |`
  })
  const sections = [...groups].map(
    ([title, commands]) => `## ${title}\n\n${commands.flatMap(withDescendants).map(entry).join('\n')}`,
  )
  const common = commonOptions.flatMap(({ long, flags, description }) =>
    long === '--json' ? [] : `| \`${flags}\` | ${prose(description)} |`,
  )
  return `# Commands

This page lists every command of \`inxt\` with its arguments and options. \`--help\` prints the same for one command.
The page is generated from \`cli/program.ts\`.

| group | commands |
|---|---|
${contents.join('\n')}

## Common options

Each command below names those of these options that it takes.

| option | meaning |
|---|---|
| \`--json\` | print errors as JSON, and the result too if the command has one |
${common.join('\n')}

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

function subcommands(command: Command): Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter(one => command.commands.includes(one))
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
    ...options
      .filter(option => !isCommon(option))
      .map(
        option =>
          [option.flags, `${option.mandatory ? 'required: ' : ''}${help.optionDescription(option)}`] as const,
      ),
  ].map(([term, meaning]) => `| \`${term.replaceAll('|', '\\|')}\` | ${prose(meaning)} |\n`)
  const description = prose(command.description())
  const common = options.filter(isCommon).map(({ long }) => `\`${long}\``)
  const after = textAfterHelp(command)
  return [
    `### ${fullName(command)}\n`,
    `${description[0]!.toUpperCase()}${description.slice(1)}${description.endsWith('.') ? '' : '.'}\n`,
    rows.length > 0 ? `| argument or option | meaning |\n|---|---|\n${rows.join('')}` : '',
    common.length > 0 ? `Common options: ${common.join(', ')}.\n` : '',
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
