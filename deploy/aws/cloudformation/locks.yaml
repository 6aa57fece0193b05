# A table for locks of Claviger's own (layout native), or shared with clients of lynk (layout lynk).
#   aws cloudformation deploy --stack-name locks --template-file locks.yaml --parameter-overrides TableName=locks Layout=native
AWSTemplateFormatVersion: "2010-09-09"
Description: A DynamoDB table for locks, in the layout native or lynk.
Parameters:
  TableName:
    Type: String
    Description: The name of the table.
    AllowedPattern: "[a-zA-Z0-9_.-]{3,255}"
  Layout:
    Type: String
    Description: native for Claviger alone, lynk to share the table with clients of lynk.
    AllowedValues: [native, lynk]
    Default: native
  PointInTimeRecovery:
    Type: String
    Description: Whether the table can be restored as of any second of the last weeks. Costs by size.
    AllowedValues: ["true", "false"]
    Default: "false"
  DeletionProtection:
    Type: String
    Description: Whether the table cannot be deleted until this is switched off.
    AllowedValues: ["true", "false"]
    Default: "true"
Conditions:
  IsLynk:
    Fn::Equals: [{Ref: Layout}, lynk]
Resources:
  LockTable:
    Type: AWS::DynamoDB::Table
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      TableName: {Ref: TableName}
      BillingMode: PAY_PER_REQUEST
      KeySchema:
        - {AttributeName: lockKey, KeyType: HASH}
      AttributeDefinitions:
        - {AttributeName: lockKey, AttributeType: S}
      TimeToLiveSpecification:
        AttributeName: expireAt
        Enabled: true
      PointInTimeRecoverySpecification:
        PointInTimeRecoveryEnabled: {Ref: PointInTimeRecovery}
      DeletionProtectionEnabled: {Ref: DeletionProtection}
      Tags:
        - {Key: claviger, Value: {Ref: Layout}}
        - Fn::If:
            - IsLynk
            - {Key: lynk, Value: lock-table}
            - {Ref: AWS::NoValue}
Outputs:
  TableName:
    Description: The name of the table.
    Value: {Ref: LockTable}
  TableArn:
    Description: The ARN of the table, for policies.
    Value: {Fn::GetAtt: [LockTable, Arn]}
  Url:
    Description: The address of the table for Claviger.
    Value: {Fn::Sub: "dynamodb:${LockTable}?region=${AWS::Region}&layout=${Layout}"}
