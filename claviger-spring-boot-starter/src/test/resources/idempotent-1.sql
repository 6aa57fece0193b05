-- The receipt of an idempotent call in form 1, for H2. Never change this file.
INSERT INTO claviger_receipt (id, job, run_key, result) VALUES (
  '4bca5618daf48d1db50877847f90b5e35471dc6351dd6b87d0dc4b8627904fa1', 'booking/{}/{}', 'a%2Fb/k+1',
  STRINGTOUTF8('idempotent-1 ee58740226c76aac68f2a67688c943036ced99cbf6091791924a66640793acc0' || CHAR(10) || '{"id":1,"pet":"leo"}'));
