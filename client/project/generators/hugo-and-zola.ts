// Recognises Hugo and Zola, which both may be configured in a file named config.toml.

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { firstExisting } from '../config-files.ts'
import type { Generator } from './generator.ts'
import { asText, readSettings, type Settings, textOf } from './settings.ts'

const hugoFiles = ['hugo', 'config', 'config/_default/hugo', 'config/_default/config'].flatMap(name =>
  ['toml', 'yaml', 'yml', 'json'].map(ending => `${name}.${ending}`),
)

export async function findZola(folder: string): Promise<Generator | undefined> {
  const file = firstExisting(folder, ['zola.toml', 'config.toml'])
  if (file === undefined || !firstExisting(folder, ['content', 'templates', 'themes'])) return undefined
  const settings = await readSettings(join(folder, file))
  if (file !== 'zola.toml' && !/^[ \t]*base_url\s*=/m.test(textOf(join(folder, file)))) return undefined
  if ('baseurl' in settings) return undefined
  return {
    id: 'zola',
    name: 'Zola',
    evidence: file,
    command: 'zola build',
    invocation: /^zola build\b/,
    output: asText(settings['output_dir']) ?? 'public',
    themes: themeFolders(settings),
    address: asText(settings['base_url']),
    takesHost: true,
    needsNodePackages: false,
    installHint: 'Install Zola (https://www.getzola.org) in the version that the project needs.',
    override: origin => ({ options: { '--base-url': origin } }),
  }
}

export async function findHugo(folder: string): Promise<Generator | undefined> {
  const file = firstExisting(folder, [...hugoFiles, 'archetypes'])
  if (file === undefined || isThemeWithExample(folder)) return undefined
  const settings = await readSettings(join(folder, file))
  // Many other programs have a config.toml or config.json.
  if (file.startsWith('config.') && !looksLikeHugo(folder, settings)) return undefined
  const output = asText(settings['publishdir']) ?? 'public'
  return {
    id: 'hugo',
    name: 'Hugo',
    evidence: file,
    command: 'hugo --minify',
    invocation: /^hugo( build)?(?!.* serve)( -|$)/,
    output,
    themes: themeFolders(settings),
    address: asText(settings['baseurl']),
    takesHost: true,
    needsNodePackages: usesNodePackages(folder, settings),
    installHint:
      'Install the extended edition of Hugo (https://gohugo.io) in the version that the project needs.',
    override: origin => ({
      variables: { HUGO_BASEURL: `${origin}/`, ...enclosingTheme(folder, settings) },
    }),
  }
}

function themeFolders(settings: Settings): string[] {
  const names = [settings['theme']].flat().flatMap(name => asText(name) ?? [])
  return names.map(name => `${asText(settings['themesdir']) ?? 'themes'}/${name}`)
}

function looksLikeHugo(folder: string, settings: Settings): boolean {
  const folders = ['content', 'layouts', 'themes'].filter(name => existsSync(join(folder, name)))
  const hasKey = ['baseurl', 'languagecode', 'theme', 'module', 'params'].some(key => key in settings)
  return existsSync(join(folder, 'archetypes')) || folders.length >= (hasKey ? 1 : 2)
}

function usesNodePackages(folder: string, settings: Settings): boolean {
  const hasAssets = /"(dependencies|postcss-cli|@tailwindcss\/cli)"/.test(
    textOf(join(folder, 'package.json')),
  )
  return hasAssets || 'module' in settings
}

function isThemeWithExample(folder: string): boolean {
  return ['theme.toml', 'exampleSite'].every(name => existsSync(join(folder, name)))
}

/** The example site of a theme expects to be told where the theme is. */
function enclosingTheme(folder: string, settings: Settings): Record<string, string> {
  const theme = dirname(folder)
  const hasOwn = firstExisting(folder, ['go.mod', `themes/${asText(settings['theme'])}`]) !== undefined
  if (!isThemeWithExample(theme) || hasOwn) return {}
  return { HUGO_THEMESDIR: dirname(theme), HUGO_THEME: basename(theme) }
}
