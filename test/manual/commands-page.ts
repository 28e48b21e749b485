// Generates docs/reference/commands.md from the definitions that also produce `--help`.

import type { Command } from 'commander'
import { program } from '../../cli/program.ts'
import { wrapped } from './wrap-lines.ts'

/** An argument or an option of a command. */
interface Term {
  readonly name: string
  readonly syntax: string
  readonly meaning: string
}

/** Common options that always come with others, which no command then needs to list. */
const leaders = ['--network', '--wallet', '--config']
const commonUsesMin = 20

const keyOf = ({ syntax, meaning }: Term): string => `${syntax} ${meaning}`
const includes = (terms: readonly Term[], term: Term): boolean =>
  terms.some(one => keyOf(one) === keyOf(term))
const groups = Map.groupBy(subcommands(program), command => command.helpGroup().replace(/:$/, ''))
const commands = [...groups.values()].flat().flatMap(withDescendants)
const optionLists = commands.map(optionsOf)

/** The most frequent meaning of each option, if enough commands share it. */
const frequent = [...Map.groupBy(optionLists.flat(), ({ name }) => name).values()].flatMap(alike => {
  const [most] = [...Map.groupBy(alike, keyOf).values()].sort((a, b) => b.length - a.length)
  return most!.length >= commonUsesMin ? most![0]! : []
})
const companions = new Map(
  frequent.filter(({ name }) => leaders.includes(name)).map(term => [keyOf(term), companionsOf(term)]),
)
const commonOptions = frequent.filter(term => !includes([...companions.values()].flat(), term))

/** The command that explains each other argument and option, which is the first to list it. */
const explainedBy = new Map(
  commands
    .toReversed()
    .flatMap(command =>
      [...argumentsOf(command), ...listedOptions(command)].map(term => [keyOf(term), command]),
    ),
)

export function commandsPage(): string {
  const contents = [...groups].map(([title, members]) => {
    const links = members.map(command => `[${command.name()}](#${anchorOf(command)})`)
    return `| ${title} | ${links.join(', ')} |`
  })
  const sections = [...groups].map(
    ([title, members]) => `## ${title}\n\n${members.flatMap(withDescendants).map(entry).join('\n')}`,
  )
  const common = commonOptions.flatMap(term => [
    item(term),
    ...(companions.get(keyOf(term)) ?? []).map(one => item(one, '  ')),
  ])
  return `# Commands

This page lists every command of \`inxt\` with its arguments and options. For one command, \`--help\` prints the same,
with examples. The page is generated from \`cli/program.ts\`.

| group | commands |
|---|---|
${contents.join('\n')}

## Common options

An argument or option that several commands share is explained once, and the other commands link to that place. A
shared option without a link is in this list. A command that takes it also takes the options that are indented below it.

- \`--json\`: print errors as JSON, and the result too if there is one; every command takes it
${common.join('')}
${sections.join('\n')}`
}

function companionsOf(leader: Term): Term[] {
  const lists = optionLists.filter(options => includes(options, leader))
  return lists[0]!.filter(term => term.name !== leader.name && lists.every(list => includes(list, term)))
}

function listedOptions(command: Command): Term[] {
  const options = optionsOf(command)
  const implied = options.flatMap(term => companions.get(keyOf(term)) ?? [])
  return options.filter(term => !includes(implied, term))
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

function anchorOf(command: Command): string {
  return fullName(command).replaceAll(' ', '-')
}

function argumentsOf(command: Command): Term[] {
  return command.registeredArguments.map(argument => {
    const words = `${argument.name()}${argument.variadic ? '...' : ''}`
    const name = argument.required ? `<${words}>` : `[${words}]`
    return { name, syntax: name, meaning: command.createHelp().argumentDescription(argument) }
  })
}

function optionsOf(command: Command): Term[] {
  const help = command.createHelp()
  return help
    .visibleOptions(command)
    .filter(({ long }) => long !== '--help' && long !== '--json')
    .map(option => ({
      name: option.long!,
      syntax: option.flags,
      meaning: `${option.mandatory ? 'required: ' : ''}${help.optionDescription(option)}`,
    }))
}

function entry(command: Command): string {
  const isOwn = (term: Term): boolean =>
    !includes(commonOptions, term) && explainedBy.get(keyOf(term)) === command
  const mention = (term: Term): string =>
    isOwn(term) || includes(commonOptions, term)
      ? `\`${term.name}\``
      : `[\`${term.name}\`](#${anchorOf(explainedBy.get(keyOf(term))!)})`
  const [args, options] = [argumentsOf(command), listedOptions(command)]
  const shared = options.filter(term => !isOwn(term))
  const description = prose(command.description())
  const sentences = [
    `${description[0]!.toUpperCase()}${description.slice(1)}${description.endsWith('.') ? '' : '.'}`,
    args.every(isOwn) ? '' : `Arguments: ${args.map(mention).join(' ')}.`,
    shared.length > 0 ? `Shared options: ${shared.map(mention).join(', ')}.` : '',
  ]
  const items = [...args, ...options].filter(isOwn).map(term => item(term))
  return [`### ${fullName(command)}\n`, `${wrapped(sentences.join(' '))}\n`, items.join('')]
    .filter(Boolean)
    .join('\n')
}

function item({ syntax, meaning }: Term, indent = ''): string {
  return `${indent}${wrapped(`- \`${syntax}\`: ${prose(meaning)}`, `${indent}  `)}\n`
}

function prose(text: string): string {
  return text.replaceAll(/\s+/g, ' ').replaceAll(/[<*]/g, '\\$&')
}
