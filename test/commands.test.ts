// Checks that the program accepts every command that a page, comment or message names: `inxt` by its definition,
// `npm run X -- …` by the usage of X. An example in a code block must be complete; a mention in a sentence may be
// shorter.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Command } from 'commander'
import { program } from '../cli/program.ts'
import { findBenchmarks } from '../loadtests/find-benchmarks.ts'
import packageJson from '../package.json' with { type: 'json' }
import { dnsTargets } from './fuzz/dns-targets.ts'
import { suitesNamed } from './long/selection.ts'
import { suites } from './long/suites.ts'

const root = join(import.meta.dirname, '..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const runners: Readonly<Record<string, (words: readonly string[]) => Promise<string | undefined>>> = {
  async bench(words) {
    const [wanted, ...others] = findBenchmarks(words[0] ?? '')
    if (words.length === 0) return undefined
    if (wanted === undefined || others.length > 0) return `${1 + others.length} benchmarks, or none`
    return unknownOption(words, read(wanted))
  },
  async sim([protocol = '', ...words]) {
    if (protocol === '') return undefined
    const files = protocol.split('|').map(name => `sim/io/${name}.ts`)
    const missing = files.find(file => !existsSync(join(root, file)))
    if (missing !== undefined) return `no ${missing}`
    const usages = await Promise.all(
      files.map(async file => (await import(join(root, file))).usage as string),
    )
    return unknownOption(words, usages.join())
  },
  async 'test:long'([name = 'NAME', ...words]) {
    if (name.includes('NAME')) return undefined
    if (name.startsWith('--')) return unknownOption([name, ...words], read('test/long.ts'))
    const [suite] = suitesNamed(suites, name)
    if (suite === undefined) return `no suite ${name}`
    const targets = name === 'fuzz' ? words.filter(word => /^[a-z]+$/.test(word)) : []
    const unknown = targets.find(target => target !== 'flood' && !Object.hasOwn(dnsTargets, target))
    return unknown
      ? `no target ${unknown}`
      : unknownOption(words, read(suites[suite]!.command.split(' ')[0]!))
  },
}

/** The first option that a program's text does not contain. */
function unknownOption(words: readonly string[], text: string): string | undefined {
  const names = words.flatMap(word => /^\[?--([a-z]+)/.exec(word)?.[1] ?? [])
  const name = names.find(name => !text.includes(`--${name}`) && !text.includes(` ${name}: {`))
  return name && `no --${name}`
}

/** The problem with the arguments behind `inxt`; undefined if the program accepts them. */
function refusal(command: Command, words: readonly string[], isWhole: boolean): string | undefined {
  const [first = '', ...rest] = words
  if (command.name() === 'help') return first === 'all' ? undefined : refusal(program, words, false)
  const names = command.commands.map(one => one.name())
  if (names.length > 0 && /^[a-z][a-z|-]*$/.test(first)) {
    const chosen = first.split('|').map(name => command.commands.find(one => one.name() === name))
    const wrong = chosen.map(one => (one ? refusal(one, rest, isWhole) : `not one of ${names.join()}`))
    return wrong.find(Boolean)
  }
  if (names.length > 0 && first === '…') {
    const wrong = command.commands.map(one => refusal(one, rest, false))
    return wrong.every(Boolean) ? wrong[0] : undefined
  }
  const given = { positionals: 0, options: new Set<string>() }
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!
    if (['>', '>>', '2>', '--help', '&&'].includes(word)) break
    if (word === '…' || word === '|') continue
    if (word === '--') {
      given.positionals += words.length - i - 1
      break
    }
    if (!/^-(-|[a-z]$)/.test(word)) given.positionals++
    else {
      const option = command.options.find(({ long, short }) => long === word || short === word)
      if (option === undefined) return `no ${word}`
      given.options.add(option.long!)
      if (option.required || (option.optional && !words[i + 1]?.startsWith('-'))) i++
    }
  }
  const { length } = command.registeredArguments
  if (command.registeredArguments.at(-1)?.variadic) given.positionals = Math.min(given.positionals, length)
  if (given.positionals > length) return `takes ${length} arguments`
  if (!isWhole || words.includes('…')) return undefined
  const needed = command.registeredArguments.filter(({ required }) => required).length
  if (given.positionals < needed) return `needs ${needed} arguments`
  return command.options.find(({ mandatory, long }) => mandatory && !given.options.has(long!))?.long
}

interface Mention {
  readonly path: string
  readonly text: string
  readonly isWhole: boolean
}

/** The code of a page or a comment, with plain spaces and table bars. */
function mentionsIn(path: string): Mention[] {
  const text = read(path)
  const isPage = path.endsWith('.md')
  const block = /^```\w*\n(.*?)^```/gms
  const comment = /^\s*(?:\/\/|\/?\*+)(.*)/gm
  const comments = isPage ? [] : [...text.matchAll(comment)].map(([, line]) => line!)
  const examples = isPage
    ? [...text.matchAll(block)].map(([, lines]) => lines!).join('')
    : comments.map(line => line.trim()).join('\n')
  const prose = isPage ? text.replaceAll(block, '') : comments.join('\n')
  const spans = [...prose.matchAll(/`([^`]+)`/g)].map(([, span]) => span!.replaceAll('\\', ''))
  const plain = (text: string): string => text.replace(/\s#.*/, '').replaceAll(/\s+/g, ' ').trimEnd()
  return [
    ...examples
      .replaceAll('\\\n', '')
      .split('\n')
      .map(line => ({ path, text: plain(line), isWhole: true })),
    ...spans.map(span => ({ path, text: plain(span), isWhole: false })),
  ]
}

const tracked = execFileSync('git', ['ls-files', '*.md', '*.ts', '*.tsx', '*.sol'], {
  cwd: root,
  encoding: 'utf8',
})
const mentions = tracked
  .split('\n')
  .filter(path => path !== '' && !/\.test\.ts$/.test(path))
  .flatMap(mentionsIn)

test('the program accepts every inxt command in the documentation', () => {
  const commands = mentions.flatMap(one => {
    const words = /^(?:\$ )?inxt ([a-z].*?)(?: \| (?:jq .*|[a-z]+))?$/.exec(one.text)?.[1]
    return words === undefined || words.includes('${')
      ? []
      : [{ ...one, words: words.match(/"[^"]*"|'[^']*'|\S+/g)! }]
  })
  assert.ok(commands.length > 80, `${commands.length} commands are named`)
  const wrong = commands.flatMap(({ path, text, words, isWhole }) => {
    const why = refusal(program, words, isWhole)
    return why === undefined ? [] : [`${path}: ${text}: ${why}`]
  })
  assert.deepEqual(wrong, [])
})

test('every npm run command in the documentation exists with its arguments', async () => {
  const wrong: string[] = []
  let count = 0
  for (const { path, text } of mentions) {
    const [, script, rest = ''] = /^(?:\w+=\w+ )?npm run ([a-z0-9:]+)(?: -- ([^$<]+))?$/.exec(text) ?? []
    if (script === undefined) continue
    count++
    const words = rest.split(' ').filter(Boolean)
    const why = Object.hasOwn(packageJson.scripts, script) ? await runners[script]?.(words) : 'no such script'
    if (why !== undefined) wrong.push(`${path}: ${text}: ${why}`)
  }
  assert.ok(count > 50, `${count} commands are named`)
  assert.deepEqual(wrong, [])
})

/** The string literals of a source file, joined where `+` joins them, with `…` for each placeholder. */
function messagesIn(path: string): string[] {
  const source = read(path)
  if (!/inxt | --[a-z]/.test(source)) return []
  const code = source.replace(/^\s*(\/\/|\/?\*).*/gm, '')
  const placeholder = /\$\{(?:[^{}]|\{[^{}]*\})*\}/g
  // A placeholder may contain messages of its own.
  const parts = [
    code.replace(placeholder, '…'),
    ...(code.match(placeholder) ?? []).map(one => one.slice(2).replace(placeholder, '…')),
  ]
  const literal = String.raw`'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|\x60(?:[^\x60\\]|\\.)*\x60`
  const sums = parts.flatMap(
    part => part.match(RegExp(`(?:${literal})(?:\\s*\\+\\s*(?:${literal}))*`, 'g')) ?? [],
  )
  return sums.map(sum =>
    sum
      .match(RegExp(literal, 'g'))!
      .map(one => one.slice(1, -1))
      .join('')
      .replaceAll('\\n', '\n')
      .replaceAll('\\', ''),
  )
}

/** Finds commands in backquotes, after a colon or `sudo`, and in lines that are indented or have an option. */
function commandsIn(message: string): string[][] {
  const found = message.matchAll(
    /(?:`|: +|sudo |\| |&& |^ +|^(?=.* --))inxt ([a-z].*?)(?=`|[.,;:](?: |$)| [|<#&] | &&| \(|\)| {2}|$)/gm,
  )
  return Array.from(
    found,
    ([, line]) => line!.replace(/(?<= [a-z-]+|^[a-z-]+)…/g, ' …').match(/"[^"]*"|'[^']*'|\S+/g)!,
  )
}

const sources = tracked.split('\n').filter(path => /^(?!test\/|loadtests\/).*(?<!\.test)\.tsx?$/.test(path))

test('the program accepts every inxt command in its own hints and messages', () => {
  const commands = sources.flatMap(path =>
    messagesIn(path)
      .flatMap(commandsIn)
      .map(words => ({ path, words })),
  )
  assert.ok(commands.length > 500, `${commands.length} commands are named`)
  const wrong = commands.flatMap(({ path, words }) => {
    const why = refusal(program, words, false)
    return why === undefined ? [] : [`${path}: inxt ${words.join(' ')}: ${why}`]
  })
  assert.deepEqual(wrong, [])
})

test('every option that a message recommends belongs to a command', () => {
  const optionsOf = (command: Command): unknown[] => [
    ...command.options.map(({ long }) => long),
    ...command.commands.flatMap(optionsOf),
  ]
  // The last one belongs to `ipfs add`.
  const known = [...optionsOf(program), '--help', '--wrap-with-directory']
  const advice = /\b(?:add|use|with|give|another|leave out|omit) (--[a-z]+(?:[.-]?[a-z0-9])*)/gi
  const wrong = sources.flatMap(path =>
    messagesIn(path)
      .flatMap(message => Array.from(message.matchAll(advice), ([, option]) => option))
      .filter(option => !known.includes(option))
      .map(option => `${path}: ${option}`),
  )
  assert.deepEqual(wrong, [])
})
