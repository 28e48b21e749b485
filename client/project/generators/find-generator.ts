// Recognises a static site generator by its files, without running any of them.

import { dirname, resolve } from 'node:path'
import { findAngular } from './angular.ts'
import type { Generator } from './generator.ts'
import { findHugo, findZola } from './hugo-and-zola.ts'
import { findJekyll } from './jekyll.ts'
import { findMdbook } from './mdbook.ts'
import { findAstro, findDocusaurus, findEleventy, findVite, findVitepress } from './node-generators.ts'
import { findMkdocs, findPelican, findSphinx } from './python-generators.ts'

/** An application comes before its documentation. Jekyll's file often remains after a move to another generator. */
const finders = [
  findAngular,
  findAstro,
  findDocusaurus,
  findEleventy,
  findZola,
  findHugo,
  findVite,
  findVitepress,
  findPelican,
  findMkdocs,
  findSphinx,
  findMdbook,
  findJekyll,
]

export async function findGenerator(folder: string): Promise<Generator | undefined> {
  for (const find of finders) {
    const generator = await find(folder)
    if (generator !== undefined) return generator
  }
  return undefined
}

/** Returns the generator whose project or output is the absolute `folder`. */
export async function generatorAround(folder: string): Promise<Generator | undefined> {
  const above = await findGenerator(dirname(folder))
  return above && resolve(dirname(folder), above.output) === folder ? above : findGenerator(folder)
}
