// Follows a build command through the scripts of package.json to the call of the generator.

import type { Generator } from './generator.ts'

export type Scripts = Readonly<Record<string, unknown>>
type Options = Readonly<Record<string, string>>

/** Scripts may call each other in a circle. */
const depthMax = 4
const launchers =
  /^(\w+=\S* +|(cross-env|npx|bunx|yarn|pnpm( exec)?|bundle exec|(uv|poetry) run|python3? -m) +)*/
const scriptCall = /^(npm run|(?:pnpm|yarn|bun)(?: run)?) +([\w:.-]+)$/
/** The placeholder of npm-run-all, as in Vue's template. */
const forwardsOptions = /\{@\}.* --$/
const neverEnds = / (--(serve|watch)|-w)\b/
const writesNoOutput = /^(cd|rm|rimraf|git submodule|(npm|pnpm|yarn|pip) (install|ci))( |$)/
const outputOptions = [
  '--outDir',
  '--out-dir',
  '--output',
  '--output-dir',
  '--destination',
  '--site-dir',
  '-d',
]
const shortOptions: Options = { '--base-url': '-u', '--config-file': '-f' }

const stepsOf = (command: string): string[] => command.split('&&').map(step => step.trim())

function isCall(step: string, { invocation }: Generator): boolean {
  return invocation.test(step.replace(launchers, '')) && !neverEnds.test(step)
}

/** Returns the step that runs the generator. */
export function findCall(command: string, generator: Generator, scripts: Scripts): string | undefined {
  const commands = new Set([command])
  for (const one of commands) {
    for (const step of one.split(/[&;]+/).map(text => text.trim())) {
      if (isCall(step, generator)) return step
      for (const name of scriptsCalledBy(step, scripts)) commands.add(`${scripts[name]}`)
    }
  }
  return undefined
}

/** Whether the command runs the generator, and no other step that could write into the output. */
export function runsOnly(command: string, generator: Generator, scripts: Scripts): boolean {
  const commands = new Set([command])
  let isCalled = false
  for (const one of commands)
    for (const step of one.split(/&&|[;\n]/).flatMap(text => text.trim() || [])) {
      if (writesNoOutput.test(step)) continue
      const called = scriptsCalledBy(step, scripts)
      if (isCall(step, generator)) isCalled = true
      else if (called.length === 0) return false
      else for (const name of called) commands.add(`${scripts[name]}`)
    }
  return isCalled
}

function scriptsCalledBy(step: string, scripts: Scripts): string[] {
  if (!/\b(npm|pnpm|yarn|bun|run-[sp])\b/.test(step)) return []
  const words = step.split(/[\s"']+/)
  const prefixes = words.filter(word => word.endsWith('*')).map(word => word.replaceAll('*', ''))
  return Object.keys(scripts).filter(
    name => words.includes(name) || prefixes.some(one => name.startsWith(one)),
  )
}

/** Returns the name of the script that builds the site. One that also deploys or serves it is never chosen. */
export function findScript(generator: Generator, scripts: Scripts): string | undefined {
  const usual = /^(build[:_-](prod|production|docs?|site|website)|(docs?|site|website)[:_-]build)$/
  const names = ['build', ...Object.keys(scripts).filter(name => usual.test(name))]
  return names.find(name => findCall(`${scripts[name]}`, generator, scripts) !== undefined)
}

/** Returns the output folder that the call of a generator names. */
export function outputOption(call: string, generator: Generator): string | undefined {
  const { names = outputOptions, subfolder = '' } = generator.outputOption ?? {}
  if (names.length === 0) return undefined
  const folder = new RegExp(` (?:${names.join('|')})[= ]["']?([\\w./-]+)`).exec(call)?.[1]
  return folder && `${folder}/${subfolder}`
}

/** Returns the command with options for the generator, or undefined if there is no place for them. */
export function withOptions(
  command: string,
  options: Options,
  project: { readonly generator: Generator; readonly scripts: Scripts },
  depth = 0,
): string | undefined {
  const { generator, scripts } = project
  const change = (step: string): string | undefined => {
    if (isCall(step, generator) || forwardsOptions.test(step)) return callWithOptions(step, options)
    const [, runner, name = ''] = scriptCall.exec(step) ?? []
    const script = scripts[name]
    if (typeof script !== 'string' || depth === depthMax) return undefined
    const changed = withOptions(script, options, project, depth + 1)
    if (changed === undefined) return undefined
    if (changed.startsWith(script))
      return `${step}${runner === 'npm run' ? ' --' : ''}${changed.slice(script.length)}`
    // A package manager only appends options, so the script is spelled out.
    const hook = (when: string) => (when + name in scripts ? [`${runner} ${when}${name}`] : [])
    return [...hook('pre'), `(${changed})`, ...hook('post')].join(' && ')
  }
  const steps = stepsOf(command)
  const calling = steps.filter(step => findCall(step, generator, scripts) !== undefined)
  // Several calls build several parts, each with its own base path.
  const changed = calling.length === 1 ? change(calling[0]!) : undefined
  return changed && steps.map(step => (step === calling[0] ? changed : step)).join(' && ')
}

function callWithOptions(call: string, options: Options): string | undefined {
  if (/[|;&<>()`#\n]/.test(call)) return undefined
  let changed = call
  for (const [name, value] of Object.entries(options)) {
    const given = new RegExp(` (${name}|${shortOptions[name] ?? name})[= ]+\\S+`)
    // The project's own configuration file must not be replaced.
    if (name.startsWith('--config') && given.test(call)) return undefined
    // Pelican reads only the last list of settings.
    if (name.startsWith('-e ') && / (-e|--extra-settings) /.test(call)) return undefined
    changed = `${changed.replace(given, '')} ${name}${name.endsWith('=') ? '' : ' '}${value}`
  }
  return changed
}
