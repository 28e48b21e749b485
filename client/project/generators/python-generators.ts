// Recognises the generators that are written in Python.

import { join, posix, relative } from 'node:path'
import { firstExisting } from '../config-files.ts'
import { foldersUpToRepository } from '../repository.ts'
import type { Generator } from './generator.ts'
import { asText, readSettings, textOf } from './settings.ts'

const overrideFile = '.inxt-mkdocs.yml'
const requirementFiles = [
  'docs/requirements.txt',
  'requirements/docs.txt',
  'requirements-docs.txt',
  'docs-requirements.txt',
  'requirements.txt',
  'pyproject.toml',
]

export async function findMkdocs(folder: string): Promise<Generator | undefined> {
  const file = firstExisting(folder, ['mkdocs.yml', 'mkdocs.yaml'])
  if (file === undefined) return undefined
  const settings = await readSettings(join(folder, file))
  return {
    id: 'mkdocs',
    name: 'MkDocs',
    evidence: file,
    command: 'mkdocs build',
    invocation: /^mkdocs build\b/,
    output: asText(settings['site_dir']) ?? 'site',
    sources: asText(settings['docs_dir']) ?? 'docs',
    address: asText(settings['site_url']),
    takesHost: true,
    needsNodePackages: false,
    installHint: installHint(folder, 'mkdocs'),
    override: origin => ({
      options: { '--config-file': overrideFile },
      files: { [overrideFile]: JSON.stringify({ INHERIT: file, site_url: `${origin}/` }) },
    }),
  }
}

export function findSphinx(folder: string): Generator | undefined {
  const file = firstExisting(folder, ['conf.py', 'source/conf.py'])
  if (file === undefined) return undefined
  const sources = posix.dirname(file)
  const code = textOf(join(folder, file))
  const hasStartPage = firstExisting(join(folder, sources), ['index.rst', 'index.md', 'contents.rst'])
  if (!hasStartPage && !/^(html_theme|master_doc|root_doc)\b/m.test(code)) return undefined
  // The two layouts of sphinx-quickstart, whose build folders projects already ignore.
  const build = sources === '.' ? '_build' : 'build'
  return {
    id: 'sphinx',
    name: 'Sphinx',
    evidence: file,
    command: `sphinx-build -M html ${sources} ${build}`,
    invocation: /^sphinx-build\b/,
    output: `${build}/html`,
    outputOption: { names: [] },
    sources,
    address: /^html_baseurl *= *["']([^"'\n]+)/m.exec(code)?.[1],
    takesHost: true,
    needsNodePackages: false,
    installHint: installHint(folder, 'sphinx'),
    override: origin => ({ options: { '-D html_baseurl=': `${origin}/` } }),
  }
}

export function findPelican(folder: string): Generator | undefined {
  const evidence = firstExisting(folder, ['pelicanconf.py'])
  if (evidence === undefined) return undefined
  // The settings for production import the others, and override some.
  const file = firstExisting(folder, ['publishconf.py']) ?? evidence
  const code = [file, evidence].map(name => textOf(join(folder, name))).join('\n')
  const setting = (name: string) => new RegExp(`^${name} *= *u?["']([^"'\n]+)`, 'm').exec(code)?.[1]
  // Older projects name the folder only in their Makefile.
  const content = /^PATH *=/m.test(code) ? undefined : firstExisting(folder, ['content'])
  const output = setting('OUTPUT_PATH') ?? 'output'
  // The settings of pelican-quickstart would delete a repository in the output.
  const protection = firstExisting(folder, [`${output}/.git`]) ? ' DELETE_OUTPUT_DIRECTORY=false' : ''
  return {
    id: 'pelican',
    name: 'Pelican',
    evidence,
    command: ['pelican', content ?? [], '--settings', file].flat().join(' '),
    invocation: /^pelican(?!.* (-[lr]+|--listen|--autoreload)\b)( |$)/,
    output,
    outputOption: { names: ['--output', '-o'] },
    sources: setting('PATH') ?? content,
    address: setting('SITEURL'),
    takesHost: true,
    needsNodePackages: false,
    installHint: installHint(folder, 'pelican'),
    // The value is JSON, quoted for both sh and cmd.exe.
    override: origin => ({ options: { '-e SITEURL=': `"\\"${origin}\\""${protection}` } }),
  }
}

/** Without the package `markdown`, Pelican skips such pages. */
export const pipPackages = (name: string): string => (name === 'pelican' ? 'pelican markdown' : name)

/** Returns the absolute path of the nearest list of Python packages that names the generator. */
export function requirementsWith(folder: string, name: string): string | undefined {
  return foldersUpToRepository(folder)
    .flatMap(one => requirementFiles.map(file => join(one, file)))
    .find(path => textOf(path).toLowerCase().includes(name))
}

function installHint(folder: string, name: string): string {
  const list = requirementsWith(folder, name)
  if (list === undefined)
    return `Install the generator, its theme and its plugins: pip install ${pipPackages(name)}`
  return list.endsWith('.txt')
    ? `Install the project's Python packages: pip install -r ${relative('.', list)}`
    : `Install the Python packages that ${relative('.', list)} lists for the site.`
}
