// Switches on the modules of Node.js that a bundle imports, and that the runtime has only from a later date on.
// Wrangler adds substitutes for them instead.

/** Modules with a flag `enable_nodejs_NAME_module`. */
const laterModules = new Set(
  `child_process cluster console dgram domain fs http2 inspector os perf_hooks punycode readline repl sqlite
  trace_events tty v8 vm wasi worker_threads`.split(/\s+/),
)

export function withNodeModules(
  flags: readonly string[] | undefined,
  builtIns: readonly string[] = [],
): readonly string[] | undefined {
  if (!flags?.some(flag => /^nodejs_compat(_v2)?$/.test(flag))) return flags
  const needed = builtIns.flatMap(specifier => {
    const name = specifier.slice('node:'.length).split('/')[0]!
    if (name === 'http' || name === 'https') return 'nodejs_http_modules'
    return laterModules.has(name) ? `nodejs_${name}_module` : []
  })
  const added = needed.filter(flag => !flags.includes(`disable_${flag}`)).map(flag => `enable_${flag}`)
  return [...new Set([...flags, ...added])]
}
