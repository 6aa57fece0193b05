-- The receipt of an idempotent call in form 2, for H2. Never change this file.
INSERT INTO claviger_receipt (id, job, run_key, result) VALUES (
  'd0a19e6bde9601df1aa831bd976c0ddedef8db33548e6c57568b4a0552eae524', 'card/{}', 'k',
  STRINGTOUTF8('idempotent-2 - 3dc186db16ec98d64927e2a7537d706ec3d538bf6ff85cb64abf3b90b43a3836' || CHAR(10) || '"of ann"'));
