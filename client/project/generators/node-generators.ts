// Recognises the generators from npm. Their configuration is a program, so only its literal values are known.

import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { firstExisting } from '../config-files.ts'
import type { Generator } from './generator.ts'
import { basePathOf, codeOf, literalOf, textOf } from './settings.ts'

const modules = (name: string): string[] =>
  ['js', 'mjs', 'cjs', 'ts', 'mts', 'cts'].map(ending => `${name}.${ending}`)

export const viteFiles = modules('vite.config')

/** Returns the configuration file, or `package.json` if the project uses the package without one. */
function evidenceFor(folder: string, files: readonly string[], name: string): string | undefined {
  const isListed = textOf(join(folder, 'package.json')).includes(`"${name}":`)
  return firstExisting(folder, files) ?? (isListed ? 'package.json' : undefined)
}

export function findAstro(folder: string): Generator | undefined {
  const evidence = firstExisting(folder, modules('astro.config'))
  if (evidence === undefined) return undefined
  const code = codeOf(join(folder, evidence))
  return {
    id: 'astro',
    name: 'Astro',
    evidence,
    command: 'astro build',
    invocation: /^astro build\b/,
    output: literalOf(code, 'outDir') ?? 'dist',
    address: addressOf(literalOf(code, 'site'), basePathOf(code, 'base')),
    takesHost: true,
    needsNodePackages: true,
    override: (origin, keepsPath) => ({
      options: { '--site': origin, ...(!keepsPath && { '--base': '/' }) },
    }),
  }
}

export function findDocusaurus(folder: string): Generator | undefined {
  const evidence = firstExisting(folder, modules('docusaurus.config'))
  if (evidence === undefined) return undefined
  const code = codeOf(join(folder, evidence))
  // Docusaurus 2 reads only CommonJS. Docusaurus 3 compiles what a TypeScript file requires, and nothing else.
  const needsCompiler = evidence.endsWith('ts') || /^(import|export) /m.test(code)
  const overrideFile = `.inxt-docusaurus.config.${needsCompiler ? 'ts' : 'cjs'}`
  return {
    id: 'docusaurus',
    name: 'Docusaurus',
    evidence,
    command: 'docusaurus build',
    invocation: /^docusaurus build\b/,
    output: 'build',
    address: addressOf(literalOf(code, 'url'), basePathOf(code, 'baseUrl')),
    takesHost: true,
    needsNodePackages: true,
    override: (origin, keepsPath) => ({
      options: { '--config': overrideFile },
      files: { [overrideFile]: docusaurusConfig(evidence, origin, keepsPath) },
    }),
  }
}

/** Links that spell out the former base path would fail the build, although they are redirected. */
function docusaurusConfig(file: string, origin: string, keepsPath: boolean): string {
  return `module.exports = async () => {
  const loaded = require('./${file}')
  const exported = loaded.default ?? loaded
  const config = await (typeof exported === 'function' ? exported() : exported)
  const path = ${keepsPath} || config.baseUrl === '/' ? {} : { baseUrl: '/', onBrokenLinks: 'warn' }
  return { ...config, ...path, url: ${JSON.stringify(origin)} }
}
`
}

export function findEleventy(folder: string): Generator | undefined {
  const evidence = evidenceFor(folder, ['.eleventy.js', ...modules('eleventy.config')], '@11ty/eleventy')
  if (evidence === undefined) return undefined
  const code = codeOf(join(folder, evidence))
  const folders = /\bdir\s*[:=]\s*\{[^{}]*\}/.exec(code)?.[0] ?? ''
  // Eleventy takes "/" for no option, and keeps the configured prefix.
  const rootPath = /\bpathPrefix\b/.test(code) && literalOf(code, 'pathPrefix') !== '/' ? '/./' : '/'
  return {
    id: 'eleventy',
    name: 'Eleventy',
    evidence,
    command: 'eleventy',
    invocation: /^(@11ty\/)?eleventy( |$)/,
    output: literalOf(folders, 'output') ?? /setOutputDirectory\(["']([^"'\n]+)/.exec(code)?.[1] ?? '_site',
    sources: literalOf(folders, 'input'),
    address: basePathOf(code, 'pathPrefix'),
    takesHost: false,
    needsNodePackages: true,
    override: (_, keepsPath) => (keepsPath ? {} : { options: { '--pathprefix': rootPath } }),
  }
}

export function findVitepress(folder: string): Generator | undefined {
  const own = textOf(join(folder, 'package.json'))
  const named = /vitepress build ([\w.][\w./-]*)/.exec(own)?.[1]
  const isOwnPackage = existsSync(join(folder, 'docs', 'package.json'))
  const usual = own.includes('"vitepress"') && !isOwnPackage ? ['.', 'docs'] : ['.']
  const sources = named ?? usual.find(one => existsSync(join(folder, one, '.vitepress')))
  if (sources === undefined) return undefined
  const settings = posix.join(sources, '.vitepress')
  const files = ['config', 'config/index'].flatMap(name => modules(`${settings}/${name}`))
  const evidence = firstExisting(folder, [...files, settings]) ?? 'package.json'
  const code = codeOf(join(folder, evidence))
  return {
    id: 'vitepress',
    name: 'VitePress',
    evidence,
    command: `vitepress build ${sources}`,
    invocation: /^vitepress build\b/,
    output: posix.join(sources, literalOf(code, 'outDir') ?? '.vitepress/dist'),
    sources,
    // Sidebars have a `base` too.
    address: basePathOf(code.split(/sidebar/i, 1)[0]!, 'base'),
    takesHost: false,
    needsNodePackages: true,
    override: (_, keepsPath) => (keepsPath ? {} : { options: { '--base': '/' } }),
  }
}

/** Without a start page, Vite builds a library or only runs tests. */
export function findVite(folder: string): Generator | undefined {
  const evidence = evidenceFor(folder, viteFiles, 'vite')
  if (evidence === undefined) return undefined
  const code = codeOf(join(folder, evidence))
  const sources = [literalOf(code, 'root') ?? '.', '.'].find(one =>
    existsSync(join(folder, one, 'index.html')),
  )
  if (sources === undefined || /\blib\s*:\s*\{/.test(code)) return undefined
  const isOutputResolved = /\boutDir\s*:\s*[\w.]+\(/.test(code)
  const address = basePathOf(code, 'base')
  return {
    id: 'vite',
    name: 'Vite',
    evidence,
    command: 'vite build',
    invocation: /^vite build\b/,
    output: posix.join(isOutputResolved ? '.' : sources, literalOf(code, 'outDir') ?? 'dist'),
    address,
    takesHost: false,
    needsNodePackages: true,
    override: (_, keepsPath) => (keepsPath || address === './' ? {} : { options: { '--base': '/' } }),
  }
}

function addressOf(site: string | undefined, base: string | undefined): string | undefined {
  return site === undefined ? base : URL.parse(base ?? '', site)?.href
}
