// Recognises Jekyll. A site without a Gemfile is written for GitHub Pages, and gets the defaults of that host.

import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { firstExisting } from '../config-files.ts'
import { foldersUpToRepository } from '../repository.ts'
import type { Generator } from './generator.ts'
import { asText, readSettings, type Settings, textOf } from './settings.ts'

/** Plugins that GitHub Pages always enables, without those that call its API. */
const pagesPlugins = [
  'jekyll-coffeescript',
  'jekyll-default-layout',
  'jekyll-gist',
  'jekyll-optional-front-matter',
  'jekyll-paginate',
  'jekyll-readme-index',
  'jekyll-relative-links',
  'jekyll-titles-from-headings',
]

export async function findJekyll(folder: string): Promise<Generator | undefined> {
  const file = firstExisting(folder, ['_config.yml', '_config.yaml', '_config.toml'])
  const evidence = file ?? firstExisting(folder, ['_layouts'])
  // Jupyter Book has a _config.yml too.
  if (evidence === undefined || existsSync(join(folder, '_toc.yml'))) return undefined
  const settings = file === undefined ? {} : await readSettings(join(folder, file))
  const hasGemfile =
    existsSync(join(folder, 'Gemfile')) ||
    foldersUpToRepository(folder).some(one => /jekyll|github-pages/.test(textOf(join(one, 'Gemfile'))))
  const basePath = asText(settings['baseurl']) ?? ''
  return {
    id: 'jekyll',
    name: 'Jekyll',
    evidence,
    command: hasGemfile ? 'bundle exec jekyll build' : 'jekyll build',
    invocation: /^jekyll b(uild)?\b/,
    output: asText(settings['destination']) ?? '_site',
    sources: asText(settings['source']),
    address: asText(`${asText(settings['url'])?.replace(/\/$/, '') ?? ''}${basePath}`),
    takesHost: true,
    needsNodePackages: false,
    installHint: hasGemfile
      ? 'Install Ruby, and the gems of the project: bundle install'
      : 'Install Ruby, and Jekyll with the plugins and themes of GitHub Pages: gem install github-pages',
    async override(origin) {
      const config = {
        url: origin,
        // Templates that are written for a final slash append paths without one.
        baseurl: basePath.endsWith('/') ? '/' : '',
        ...(!hasGemfile && (await pagesDefaults(settings))),
      }
      // A new file in the project would make `jekyll serve` build its drafts into the same output.
      const overrideFile = join(tmpdir(), `inxt-jekyll-${randomUUID()}.yml`)
      return {
        options: { '--config': `"${file === undefined ? '' : `${file},`}${overrideFile}"` },
        files: { [overrideFile]: JSON.stringify(config) },
      }
    },
  }
}

async function pagesDefaults(settings: Settings): Promise<Settings> {
  const installed = await installedGems()
  const own = [settings['plugins'], settings['gems']].filter(Array.isArray).flat()
  const remote = 'remote_theme' in settings ? ['jekyll-remote-theme'] : []
  const plugins = [...new Set([...own, ...remote, ...pagesPlugins.filter(name => installed.includes(name))])]
  return {
    plugins,
    // Jekyll replaces `plugins` by this former name.
    ...('gems' in settings && { gems: plugins }),
    // Old sites name features that Jekyll has removed.
    ...(!/commonmark/i.test(asText(settings['markdown']) ?? '') && { markdown: 'kramdown' }),
    ...(settings['highlighter'] === 'pygments' && { highlighter: 'rouge' }),
    relative_permalinks: false,
  }
}

async function installedGems(): Promise<string[]> {
  const listed = promisify(execFile)('ruby', ['-e', 'puts Gem::Specification.stubs.map(&:name)'], {
    timeout: 60_000,
  })
  return (await listed.catch(() => undefined))?.stdout.split(/\s+/) ?? []
}
