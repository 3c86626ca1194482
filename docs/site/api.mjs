// What a node says of its REST calls (/openapi/v1.json), as a document of the site and as a collection for Postman.

const inTags = ({ paths, tags = [] }) => {
  const calls = Object.entries(paths).flatMap(([path, methods]) => Object.entries(methods).map(([method, call]) => ({ path, method: method.toUpperCase(), call })));
  const names = [...new Set([...tags.map((tag) => tag.name), ...calls.map(({ call }) => call.tags[0])])];
  return names.map((name) => ({ name, calls: calls.filter(({ call }) => call.tags[0] === name) })).filter(({ calls: some }) => some.length > 0);
};
const exampleOf = (content) => Object.values(content ?? {})[0]?.example;
const json = (value) => (typeof value === 'string' ? value : JSON.stringify(value, null, 2));
const cell = (text) => String(text ?? '').replace(/\|/g, '\\|').replace(/\s+/g, ' ');

function documentOf({ path, method, call }) {
  const parameters = (call.parameters ?? []).map((one) => `| \`${one.name}\` | ${one.in}${one.required ? '' : ', optional'} | ${cell(one.description)} |`);
  const asked = exampleOf(call.requestBody?.content);
  const [status, answer] = Object.entries(call.responses ?? {}).find(([code]) => code.startsWith('2')) ?? [];
  const answered = exampleOf(answer?.content);
  return [
    `### ${method} ${path.replace(/[{}]/g, '')}`,
    `**${call.summary}.** ${call.description ?? ''}`,
    parameters.length ? `| Parameter | Where | |\n| --- | --- | --- |\n${parameters.join('\n')}` : '',
    asked === undefined ? '' : `\`\`\`json\n${json(asked)}\n\`\`\``,
    answered === undefined ? '' : `Answers ${status}:\n\n\`\`\`json\n${json(answered)}\n\`\`\``,
  ].filter(Boolean).join('\n\n');
}

export const apiDocument = (description) => [
  '# REST endpoints',
  `${description.info.description} This reference is also available as an [OpenAPI document](openapi.json) and as a [Postman collection](goqueue.postman_collection.json) with the variables \`server\` and \`key\`.`,
  ...inTags(description).flatMap(({ name, calls }) => [`## ${name}`, ...calls.map(documentOf)]),
].join('\n\n');

function requestOf({ path, method, call }) {
  const given = (place) => (call.parameters ?? []).filter((one) => one.in === place);
  const entry = (one) => ({ key: one.name, value: String(one.example ?? ''), description: one.description, ...(one.required ? {} : { disabled: true }) });
  const asked = exampleOf(call.requestBody?.content);
  return {
    name: call.summary,
    request: {
      method,
      description: call.description,
      header: [...given('header').map(entry), ...(asked === undefined ? [] : [{ key: 'Content-Type', value: 'application/json' }])],
      url: {
        raw: `{{server}}${path.replace(/\{(\w+)\}/g, ':$1')}`,
        host: ['{{server}}'],
        path: path.slice(1).split('/').map((part) => part.replace(/^\{(\w+)\}$/, ':$1')),
        query: given('query').map(entry),
        variable: given('path').map(entry),
      },
      ...(asked === undefined ? {} : { body: { mode: 'raw', raw: json(asked), options: { raw: { language: 'json' } } } }),
    },
  };
}

export const postmanCollection = (description) => ({
  info: { name: description.info.title, description: description.info.description, schema: 'https://schema.getpostman.com/json/collection/v2.1.0/collection.json' },
  variable: [{ key: 'server', value: 'http://127.0.0.1:8080' }, { key: 'key', value: '' }],
  auth: { type: 'bearer', bearer: [{ key: 'token', value: '{{key}}', type: 'string' }] },
  item: inTags(description).map(({ name, calls }) => ({ name, item: calls.map(requestOf) })),
});
