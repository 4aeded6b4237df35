// Checks the GraphQL requests on standard input against the schema in the file that the first argument names.
const fs = require('fs')
const g = require('graphql')

const introspection = JSON.parse(fs.readFileSync(process.argv[2]))
const schema = g.buildClientSchema(introspection.data ?? introspection, { assumeValid: true })
for (const { query, variables } of JSON.parse(fs.readFileSync(0))) {
  const document = g.parse(query)
  const values = g.getVariableValues(schema, document.definitions[0].variableDefinitions, variables ?? {})
  const errors = g.validate(schema, document, [...g.specifiedRules, g.NoDeprecatedCustomRule])
  for (const error of [...errors, ...(values.errors ?? [])]) {
    console.error(error.message)
    process.exitCode = 1
  }
}
