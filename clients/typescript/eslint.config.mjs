import js from '@eslint/js';
import typescript from 'typescript-eslint';

export default [
  { ignores: ['dist', 'build'] },
  // These files are older than the linter. Do not add to the list.
  {
    ignores: [
      'scripts/protos.mjs',
      'src/{admin,client,connection,consumer,errors,index,leases,messages,options,producer,reader,transaction}.ts',
      'test/{consumer.test,fixture,producer.test,relay}.ts',
    ],
  },
  js.configs.recommended,
  ...typescript.configs.recommended,
];
